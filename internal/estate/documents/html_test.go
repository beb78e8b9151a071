package documents_test

import "testing"

func TestMoreWaysToHideTextAreReported(t *testing.T) {
	checkReading(t, "a.html", "<style>[data-staff]{display:none}</style><p data-staff>a", "a", "may hide")
	checkReading(t, "a.html", "<style>[hidden],[data-b],input[type=radio]{display:none}</style><p>a<input type=radio>", "*", "")
	checkReading(t, "a.html", "<style>.a{opacity:0}</style><main class=a>Staff</main>", "Staff", "may hide")
	checkReading(t, "a.html", `<p>B<span style="opacity: 0;">ike</span>`, "Bike", "may hide")
	checkReading(t, "a.html", "<style>@keyframes a{from{opacity:0}}p{opacity:0.5}</style><p>a", "a", "")
	checkReading(t, "a.html", "<p popover>Staff", "Staff", "may hide")
	checkReading(t, "a.html", "<button popovertarget=a>When?</button><p id=a popover>Now", "*", "")
	checkReading(t, "a.html", "<select><option>9<option hidden>Staff</select>", "*", "Staff")
	checkReading(t, "a.html", "<select><option hidden selected>Choose<option>9</select>", "*", "")
}

func TestDigitsOfOtherLinesOrCellsStayApart(t *testing.T) {
	checkReading(t, "a.html", `<span style="display:block">12</span><span style="display:block">50</span>`, "12 50", "two numbers")
	checkReading(t, "a.html", "<style>.a span{display:block}</style><p class=a><span><u>12</u></span><span><u>50</u></span>", "12 50", "two numbers")
	checkReading(t, "a.html", "<pre>a<table><tr><td>12<td>50<tr><td>1<td>2</table></pre>", "```\na\n12 50\n1 2\n```", "")
}

func TestAListStartsWhereABrowserStartsIt(t *testing.T) {
	checkReading(t, "a.html", `<ol start=" 5"><li>a<li>b</ol>`, "5. a\n6. b", "")
	checkReading(t, "a.html", `<ol start="5." type=a><li>a</ol>`, "- e. a", "")
}

func TestAPictureIsStruckOutToo(t *testing.T) {
	checkReading(t, "a.html", `<del><img src=a alt="12 EUR"></del> 9 EUR`, "![~~12 EUR~~](a) 9 EUR", "")
}

func TestAnEscapedCommentIsText(t *testing.T) {
	checkReading(t, "a.html", "---\na: b\n---\n<p>Write &lt;!-- a --&gt;{# b #}", "Write <!-- a -->", "")
}

func TestAHeaderMayEndWithAnEmptyCell(t *testing.T) {
	checkReading(t, "a.html", "<table><tr><th colspan=2>June<td><tr><th>Day<th>Week<td><tr><td>9<td>40<td>a", "| June: Day | June: Week |  |\n|---|---|---|\n| 9 | 40 | a |", "")
}

func TestAGroupOfOptionsNeedsNoLabel(t *testing.T) {
	checkReading(t, "a.html", "<select><optgroup><option>9</select>", "9", "")
}
