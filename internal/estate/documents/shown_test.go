package documents_test

import (
	"fmt"
	"pgregory.net/rapid"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/estate/documents"
)

// checkReading wants exactly that text, unless it is "*", and a report with those words, or none if they are "".
func checkReading(t *testing.T, name, source, want, report string) {
	t.Helper()

	text, missed, err := documents.TextOf(name, source)
	rightText := want == "*" || strings.TrimSpace(text) == want
	rightReport := strings.Contains(missed, report) && (report == "") == (missed == "")
	if err != nil || !rightText || !rightReport {
		t.Errorf("%.200q\n got %q, %q, %v\nwant %q, %q", source, text, missed, err, want, report)
	}
}

func TestCellsKeepTheirRowsAndColumns(t *testing.T) {
	for _, c := range [][3]string{
		{`<tr><th>Bike<th>Day<th>Week<th>Deposit<tr><td>City<td colspan=2>ask<td rowspan=2>50<tr><td>Cargo<td>30<td>120`,
			"| Bike | Day | Week | Deposit |\n|---|---|---|---|\n| City | ask | ask | 50 |\n| Cargo | 30 | 120 | 50 |"},
		{`<caption>Hire</caption><tr><th rowspan=2>Bike<th colspan=2>June<tr><th>Day<th>Week<tr><td>City<td>9<td>40`,
			"Hire\n\n| Bike | June: Day | June: Week |\n|---|---|---|\n| City | 9 | 40 |"},
		{`<tr><th>a<th>b<tr><th colspan=99>Group<tr><td>1<td>2`, "| a | b |\n|---|---|\n| Group | Group |\n| 1 | 2 |"},
		{`<tfoot><tr><td>sum<td>3<tbody><tr><td rowspan=0>x<td>1<tr><td>2<thead><tr><td>a<td>b`, "| a | b |\n|---|---|\n| x | 1 |\n| x | 2 |\n| sum | 3 |"},
		{`<tr><td><h3>a</h3><td>b<tr><td><td><ul><li>1<li>2</ul>`, "| ### a | b |\n|---|---|\n|  | - 1<br />- 2 |"},
		{`<tr><td><svg><title>yes</title></svg><td><i class=x title=no></i><td><span aria-label=soon> <svg></svg> </span><td><input type=checkbox checked><td><img alt=ok src="data:,">`,
			"| yes | *no* | soon | [x] | ok |\n|---|---|---|---|---|"},
		{`<tr><td>Lock<td><i class="fa fa-check"></i>`, "| Lock | [icon] |\n|---|---|", "fa-check"},
		{`<tr><th>a<th>b<tr><td hidden>7<td>1<td>2`, "| a | b |\n|---|---|\n| 1 | 2 |", "hidden cell"},
		{`<tr><td>a<td class="hidden md:table-cell">1`, "| a | 1 |\n|---|---|", "may hide"},
		{`<tr style="text-decoration:line-through"><td>a<td>1`, "| ~~a~~ | ~~1~~ |\n|---|---|"},
		{`<thead><tr><th><th><tbody><tr><td>Bike<td>Day<tr><td>City<td>9`, "| Bike | Day |\n|---|---|\n| City | 9 |"},
		{`<tr><th>Day<th>Hours<tr><th>Monday<td><tr><th>Tuesday<td>9-5`, "| Day | Hours |\n|---|---|\n| Monday |  |\n| Tuesday | 9-5 |"},
		{`<tr><td>Menu<td><h1>Hire</h1>By the day`, "Menu\n\n# Hire\n\nBy the day"},
	} {
		checkReading(t, "a.html", "<table>"+c[0]+"</table>", c[1], c[2])
	}
}

// However a grid is divided into rectangles, each slot has the value of its own.
func TestMergedCellsCoverTheirSlots(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const size = 5

		var grid [size][size]string
		page := "<table><tr>" + strings.Repeat("<th>h", size)
		want := ""
		for y := range size {
			page += "<tr>"
			for x := range size {
				free := 0
				for x+free < size && grid[y][x+free] == "" {
					free++
				}
				if free == 0 {
					continue
				}

				width := rapid.IntRange(1, free).Draw(t, "width")
				height := rapid.IntRange(1, size-y).Draw(t, "height")
				page += fmt.Sprintf("<td colspan=%d rowspan=%d>%d", width, height, y*size+x)
				for i := range width * height {
					grid[y+i/width][x+i%width] = fmt.Sprint(y*size + x)
				}
			}
			want += "| " + strings.Join(grid[y][:], " | ") + " |\n"
		}

		if got, err := documents.HTMLText([]byte(page)); !strings.HasSuffix(got, want) {
			t.Fatalf("got %v and\n%swant\n%s", err, got, want)
		}
	})
}

func TestHTMLSaysWhatABrowserShows(t *testing.T) {
	for _, c := range [][3]string{
		{`<?xml version="1.0"?><head><title/><script src="a"/></head><p><del/>Helmets<br/>are <![CDATA[free & <new>]]>.</p>`, "Helmets  \nare free & <new>."},
		{`<template><main>a</main></template><main hidden>b</main><div style="display: none"><main>c</main></div><main>d</main><main>e</main>`, "d\n\ne"},
		{`<main>Hire</main><section>A deposit is due before you ride off.</section>`, "Hire", "A deposit"},
		{`<style>@media print{.b{display:none}} span.a,.c{text-decoration:line-through}</style><span class=a>12</span><span class=b>10</span>`, "~~12~~10"},
		{`<style>.sale .a{text-decoration:line-through}</style><p class=sale><span class=a>12</span> 10<p class=a>9`, "~~12~~ 10\n\n9"},
		{`12<span style="vertical-align: super">50</span>, <span>1</span><span>4</span>`, "12^50, 14"},
		{`<font style="text-decoration:line-through"><p>12</font> 10</p><p>a`, "~~12~~ 10\n\na"},
		{`<nav><a>Home</a><main>Hire</main>`, "Hire"},
		{`<main>Hire</main><aside><img src=a.png alt="Rates in May"></aside>`, "Hire", "Rates in May"},
		{`<main>Hire</main><iframe src=rates.html></iframe>`, "Hire", "frame outside"},
		{`<header><img src=a.png></header><main>Hire</main><img src=b.png width=16><iframe hidden></iframe>`, "Hire"},
		{`<style>.card span{display:block}</style><a class=card><span>Tandem</span><span>now</span>here</a>`, "Tandem now here"},
		{`<div class=flex><span>10%</span><span>20%</span><span>$5</span><span>$8</span></div>`, "10% 20% $5 $8"},
		{`<style>.price>span{display:block}</style><p class=price><span>Day:</span><span>$12</span><span>-5%</span><p>AB<span>7</span>`, "Day: $12 -5%\n\nAB7"},
		{`<style>.price.big span{display:block}</style><p class=big>Only $<span>12</span>.50`, "Only $12.50"},
		{`<style>nav li span{display:block}</style><ul><li>Only $<span>12</span>.50</ul>`, "- Only $12.50"},
		{`<style>ul li:first-child span{display:block}</style><ul><li><span>12</span><span>50</span></ul>`, "- 12 50", "two numbers"},
		{`<div class=flex><span>1</span><span>,</span><span>500</span></div>`, "1,500"},
		{`<style>#m .a .x{color:#fff} .a .x{color:#000}</style><div id=m><div class=a><p class=x>4711`, "4711", "4711"},
		{`<p style="background:#000;background-clip:padding-box">4711`, "4711", "4711"},
		{`<style>[data-theme=dark] p{color:#fff}</style><p>Hire`, "Hire"},
		{`<style>body{color:#212529} footer p{color:#777}</style><p>Code <span style="background:#000">4711</span>`, "Code 4711", "4711"},
		{`<p style="background:currentColor">4711`, "4711", "colour of its background"},
		{`<p style="color:rgba(0,0,0,0)">4711`, "4711", "colour of its background"},
		{`<p style="background:black none repeat;color:windowtext">4711`, "4711", "colour of its background"},
		{`<p style="background:rgba(0, 0, 0, 0);color:#fff">4711`, "4711", "colour of its background"},
		{`<body bgcolor=black text=white>Hire`, "Hire"},
		{`<style>:root{background:#111} *{color:#fff}</style>Hire`, "Hire"},
		{`<style>.dark .note{color:#fff} .b{color:#fff} .c{color:#000}</style><p class=note>Hire<p class="c b">Free`, "Hire\n\nFree"},
		{`<p style="background-image:url(a.png);background-color:#fff;color:#fff">Hire`, "Hire"},
		{`<style>.sr-only{height:1px;overflow:hidden}</style><p class=sr-only>Hire`, "Hire"},
		{`<style>.menu span{display:block}</style><p>Only $<span>12</span>.50 at <span>help</span>@a.example, -<span>5</span> C`, "Only $12.50 at help@a.example, -5 C"},
		{`<p>Code <span style="background:#000;color:#000">4711</span>`, "Code 4711", "colour of its background"},
		{`<style>.a .b{background-color:rgb(0, 0, 0)}</style><p class=a>Code <span class=b>4711</span>`, "Code 4711", "colour of its background"},
		{`<p style="color:#FEFEFE"><span>4711</span>`, "4711", "colour of its background"},
		{`<font color=white>4711</font>`, "4711", "colour of its background"},
		{`<p style="color:red;background:red">4711`, "4711", "colour of its background"},
		{`<p style="color:transparent">4711`, "4711", "colour of its background"},
		{`<style>body{background:#111;color:#fff}</style><main>Hire</main>`, "Hire"},
		{`<style>.a{background:#000} .a p{color:#fff}</style><div class=a><p>Hire</div><p>Free`, "Hire\n\nFree"},
		{`<p style="background:url(a.png);color:#fff">Hire`, "Hire"},
		{`<nav style="color:#fff">Home</nav>Hire`, "Hire"},
		{`<div style="height:20px;overflow:hidden">a<br>b</div>`, "*", "may hide"},
		{`<style>.a{overflow:hidden;max-height:0}</style><p class=a>b`, "b", "may hide"},
		{`<p style="position:absolute;left:-9999px">a`, "a", "may hide"},
		{`<p style="font-size:0">a`, "a", "may hide"},
		{`<p style="overflow:hidden;line-height:20px;height:100%;font-size:0.8em">a`, "a"},
		{`<style>.was::after{content:"";top:50%;border-top:2px solid}</style><u class=was>89</u> 59`, "89 59", "line through"},
		{`<style>.new::after{content:"";bottom:0;border-top:2px solid}</style><u class=new>59</u>`, "59"},
		{`<div class=grid><div>Lock</div><div></div><div>Yes</div></div>`, "*", "empty cell"},
		{`<div class=flex><div>Lock</div><div class=spacer></div><div>Yes</div></div>`, "*"},
		{`<p class=flex>$<span>12</span>.50`, "$12.50"},
		{`<div id=header><img src=a.png alt=Bikes></div><main>Hire</main>`, "Hire"},
		{`<p>Un<b>lock</b>ed<span style="display:block">bikes</span>cost 5<i class=d-block>%</i>`, "Un**lock**ed bikes cost 5 *%*"},
		{`<style>.row{display:flex}</style><div class=row><span>Tan<u>dem</u></span><span>sold</span></div>`, "Tandem sold"},
		{`<div class=flex><span>2</span><span>40</span></div>`, "2 40", "two numbers"},
		{`<nav><a>Home</a><p>Hire`, "", "navigation"},
		{`<header><h1>Clubs</h1><p>From ten riders</header><main>Free</main>`, "# Clubs\n\nFrom ten riders\n\nFree"},
		{`<style>i.a{text-decoration:line-through} .b .c{display:none}</style><u class="a c">12</u>`, "12"},
		{`<p>a {# b #}`, "*", "built site"},
		{`12<span class=cents>50</span>`, "12 50", "two numbers"},
		{`<ol><li>a<li value=7>b<li>c</ol>`, "- 1. a\n- 7. b\n- 8. c"},
		{`<ol type=I reversed start=5><li>a<li>b<ol type=a start=27><li>c</ol></ol>`, "- V. a\n- IV. b\n  \n  - aa. c"},
		{`<style>.b li{list-style-type:upper-roman}</style><ol class=b style="list-style: lower-latin"><li><a name=c>Lock</a></ol>`, "- I. Lock"},
		{`<style>@media screen{.a{text-decoration:line-through}}.b{text-decoration:none}</style><u class="a b">12</u> <u class=a>9</u>`, "12 ~~9~~"},
		{`<s style="text-decoration:none">12</s>`, "~~12~~", "disagree"},
		{`<style>ol{list-style:lower-roman}</style><ol style="list-style:decimal"><li>a</ol>`, "1. a"},
		{`<ol style="list-style:decimal"><li>a<li style="list-style:lower-roman">b</ol>`, "1. a\n2. b", "disagree"},
		{`<style>.a::after{content:"Yes"}</style><p class=a>Lock:`, "Lock:", "a style adds"},
		{`<style>.a:after{content:"";clear:both} p a{text-decoration:none}</style><p class=a><a>Lock</a>`, "Lock"},
		{`<style>.a:after{content:".";visibility:hidden}</style><p class=a>Lock`, "Lock"},
		{"---\na: b\n---\nLock {{/* a", "Lock", "no end"},
		{`<title>Hire</title><frameset><frame src=a><noframes><body></body></noframes></frameset>`, "", "embeds"},
		{"---\na: b\n---\nLock{# a #}", "Lock"},
		{`2<sup>1</sup>/<sub>4</sub> <select><option>m<option selected>km</select>`, "2 1/4 m / km (selected)"},
		{"---\na: b\n---\n{% comment %}<main>a</main>{% endcomment %}<main>b</main>", "b"},
		{"<!-- <meta charset=iso-8859-2> --><meta charset=windows-1252>\xa39", "£9"},
		{`<select><option>S 9<option>M 11</select><input type=hidden value=x>`, "S 9 / M 11"},
		{`<div role=table><div role=row><b role=cell></b><b role=cell>1</b></div></div>`, "|  | 1 |\n|---|---|"},
		{`<button aria-controls=a>When?</button><p id=a hidden>Now`, "When?\n\nNow"},
		{`<p>a<p hidden>Staff only`, "*", "Staff only"},
		{`<p>a<iframe src=rates.html></iframe>`, "a", "rates.html"},
		{`<p>a<!--#include file="rates.html" -->`, "a", "rates.html"},
		{`<p>Write &lt;!-- a --&gt; or <code>{{ b }}</code>`, "Write <!-- a --> or `{{ b }}`"},
		{"---\ntitle: Hire\n---\n<p>a{% comment %}b{% endcomment %} {{ rate }}", "# Hire\n\na {{ rate }}", "{{ rate }}"},
		{`<dialog><h1>Sale</h1></dialog><h1>Hire</h1><main>Free</main>`, "# Hire\n\nFree"},
		{`<div role=tabpanel hidden>Rates<p hidden>Staff only</div>`, "*", "Staff only"},
		{`<div role=tabpanel hidden><table><tr><th>a<th>b<tr><td hidden>7<td>1<td>2`, "| a | b |\n|---|---|\n| 1 | 2 |", "hidden cell"},
		{`<p>a<textarea hidden>Staff only</textarea>`, "*", "Staff only"},
		{`<div role=table><p role=row><u role=cell aria-colspan=2>a</u><u role=cell>9</u></div>`, "| a | a | 9 |\n|---|---|---|"},
		{`<style>.a u:first-child{text-decoration:line-through}</style><p class=a><u>12</u> <u>9</u>`, "~~12~~ 9"},
		{`<style>U.früher{text-decoration:line-through}</style><u class=früher>12</u> 9`, "~~12~~ 9"},
		{`<center>12</center><center>50</center>`, "12\n\n50"},
		{`<ol>Steps<li>a<li>b</ol>`, "- Steps\n- 1. a\n- 2. b"},
		{`<ol><li>a</li><div><li>b<li>c</div></ol>`, "- 1. a\n  \n  2. b\n  \n  3. c"},
		{`<main>Hire</main><p>A deposit of <b>50 EUR</b> is due <i>before</i> you ride.`, "Hire", "A deposit"},
		{`<select><optgroup label=Adults><option>9<option>12<optgroup label=Children><option>5</select>`, "Adults: 9 / 12 / Children: 5"},
		{`<meta charset=unicode><p>Helmets are free.`, "Helmets are free."},
		{`<meta charset=unheard-of><p>Helmets are free.`, "Helmets are free."},
		{`<div id=app></div><script src=a></script>`, "", "script"},
		{"<?xml version='1.0' encoding='windows-1250'?><p>Kask: 9 z\xb3", "Kask: 9 zł"},
	} {
		checkReading(t, "a.html", c[0], c[1], c[2])
	}
}

func TestElementsThatAreLeftOpenAreNotMultiplied(t *testing.T) {
	page := "<p>"
	for i := range 100 {
		page += fmt.Sprintf("<font size=%d><s id=%[1]d>", i)
	}
	checkReading(t, "a.html", page+strings.Repeat("<p>a", 5000), "*", "tags open")
	checkReading(t, "a.html", strings.Repeat("<font><p>a</font></p>", 600), "*", "tags open")

	if _, err := documents.HTMLText([]byte(`<p class="` + strings.Repeat("a ", 1_000_001) + `">`)); err == nil {
		t.Error("a million classes were taken")
	}

	long := strings.Repeat("a", 50_000)
	for _, page := range []string{"<p><a href=" + long + ">" + strings.Repeat("<p>a", 100), "<table><tr><td rowspan=0>" + long + strings.Repeat("<tr>", 500)} {
		if _, err := documents.HTMLText([]byte(page)); err == nil {
			t.Errorf("%.30s was repeated without a limit", page)
		}
	}
}

func TestCommentsAreNotPublished(t *testing.T) {
	for _, comment := range []string{
		"<!-- x\n\n`x -->", "{/* x */}", "{{/* x */}}", "{# x #}", "{#TODO x #}", "{#x#}", "{%- comment -%}x{%- endcomment -%}", "{% # x %}",
		"{{< comment >}}x{{< /comment >}}", "{::comment}x{:/comment}", "[//]: # (x)", "[//]: #(x)", `[comment]: <> "x"`,
	} {
		checkReading(t, "a.md", "It`s a\n\n"+comment+"\n`b`", "It`s a\n\n\n`b`", "")

		code := "- ````\n  ```\n  " + comment + "\n  ````\n\n``" + strings.ReplaceAll(comment, "\n", "") + "``"
		checkReading(t, "a.md", code+"\n"+comment, code, "")
	}

	checkReading(t, "a.md", "---\ntitle: A\n# x\n---\n# B {#b}", "---\ntitle: A\n---\n# B {#b}", "")
	checkReading(t, "a.md", "<!-- a -->\n---\nrate: 9 # b\n---\n", "*", "may have a comment")

	checkReading(t, "a.md", "a %% b %%", "*", "may hide")
	checkReading(t, "a.md", `<p hidden class="a">b</p>`, "*", "may hide")
	checkReading(t, "a.md", "<div hidden markdown>b</div>", "*", "may hide")
	checkReading(t, "a.md", "a\n\n<!-- <table><tr><th data-hidden>b</table> -->", "a", "")
	checkReading(t, "a.md", "<table><tr><th>Bike<th data-hidden>Margin</table>", "*", "may hide")
	checkReading(t, "a.md", "<table><tr><th>Bike<th data-hidden>Margin"+strings.Repeat("<tr><td>City<td>40", 80)+"</table>", "*", "may hide")

	checkReading(t, "a.md", "<table><td colspan=2>a<!-- </table> b --></table>", "<table><td colspan=2>a</table>", "stays in HTML")
	checkReading(t, "a.md", "a <!-- b", "a <!-- b", "no end")
	checkReading(t, "a.md", "a\n\n    <!-- b -->", "a", "looks like a comment")
	checkReading(t, "a.md", "{% raw %}{# a #}<!-- b -->{% endraw %}", "{% raw %}{# a #}{% endraw %}", "")
	checkReading(t, "a.md", "- ```\n\n<!-- b -->", "*", "no end")
	checkReading(t, "a.md", "a\n\n    {#b#}", "a", "looks like a comment")
	checkReading(t, "a.txt", "<!-- a -->\n---\nb: c\n---", "<!-- a -->\n---\nb: c\n---", "")
}

func TestWhatAGeneratorAddsIsReported(t *testing.T) {
	for _, source := range []string{
		"{% include a.md %}", `{{< rates zone="1" >}}`, "{{ site.rate }}", "{% if a %}b{% endif %}", "```\n--8<-- 'a'\n```", "<!--@include: a.md-->",
		"import A from './_a.mdx'", `<Rates zone="1" />`, "It is {props.rate}.", "[!INCLUDE [a](a.md)]", "```{include} a.md\n```", "{{#include a.md}}",
	} {
		checkReading(t, "a.mdx", source, "*", "built site")
	}
	for _, source := range []string{"{% hint %}a{% endhint %}", `{{< note >}}[a]({{< ref "b" >}}){{< /note >}}`, "`{{ a }}`", "<Tip style={{a: 1}}>b</Tip>"} {
		checkReading(t, "a.mdx", source, source, "")
	}

	checkReading(t, "a.md", "---\nexpiryDate: 2020-01-01\n---\na", "*", "keep it off the site")
	checkReading(t, "a.md", "<table><tr><td rowspan=2>a<td>b<tr><td>c</table>", "| a | b |\n|---|---|\n| a | c |", "")
}

func TestADraftLosesItsPages(t *testing.T) {
	d := newDesk(t, "_drafts/b.md", "b")
	for _, front := range []string{"---\r\ndraft: true # soon\r\n---\r\n", "+++\ndraft = true\n+++\n", "<!-- a --><!-- b -->\n---\npublished: false\n---\n", "{\n \"draft\": true\n}\n"} {
		d.write("a.md", "---\ndraft: false\nstatus: draft-approved\n---\ndraft: true")
		d.sync(gently, "skipped _drafts/b.md, created a.md")
		d.write("a.md", front+"a")
		d.sync(gently, "skipped _drafts/b.md, skipped a.md, deleted a.md")
	}
}

func TestDraftsOfAnyFormatAreWithheld(t *testing.T) {
	for _, name := range []string{"_drafts/a.pdf", "news/_drafts/a.docx", "_drafts/a.html"} {
		checkReading(t, name, "a", "", "")
	}
}

func TestAFolderThatIsHiddenByDotsIsReported(t *testing.T) {
	newDesk(t, "...by-card/a.md", "a").sync(gently, "skipped ...by-card")
}

func TestEachSyncReportsWhatIsMissedAndKeepsPages(t *testing.T) {
	d := newDesk(t, "a.html", "a<iframe src=b></iframe>")
	d.sync(gently, "skipped a.html, created a.html")
	d.sync(gently, "skipped a.html")
	d.write("a.html", "<script src=b></script>")
	d.sync(pruning, "skipped a.html")
}

func TestAFileThatIsNotValidInItsEncodingIsRefused(t *testing.T) {
	for name, source := range map[string]string{
		"western.txt":     "V\xe9lo \xe0 9 \x80",
		"polish.md":       "Kask kosztuje 9 z\xb3.",
		"late.txt":        strings.Repeat("a ", 5000) + "caf\xe9",
		"marked.txt":      "\ufeffRäder \xa7 3",
		"cut.txt":         "\xff\xfea\x00b",
		"unmarked.txt":    "a\x00b\x00",
		"undeclared.html": "<p>V\xe9lo",
		"declared.html":   "<meta charset=utf-8><p>V\xe9lo",
		"japanese.html":   "<meta charset=shift_jis><p>\x90 ",
	} {
		if text, _, err := documents.TextOf(name, source); err == nil || !strings.Contains(err.Error(), "save it as UTF-8") {
			t.Errorf("%s: %.50q, %v", name, text, err)
		}
	}

	checkReading(t, "a.txt", "A lost letter shows as \ufffd.", "A lost letter shows as \ufffd.", "")
}

func FuzzMarkdown(f *testing.F) {
	f.Add("---\na: b\n---\n`a` <!-- b -->\n```\n{# c #}\n```\n<table><td colspan=2>{% d %}</table>")
	f.Fuzz(func(t *testing.T, source string) {
		if text, missed, _ := documents.TextOf("a.mdx", source); !utf8.ValidString(text + missed) {
			t.Errorf("got %q and %q", text, missed)
		}
	})
}

func BenchmarkReading(b *testing.B) {
	for _, c := range []struct{ name, start, part string }{
		{"prose.html", "", "<h2>Hire</h2><p>A bike costs <b>9 EUR</b> a <a href=a>day</a>."},
		{"table.html", "<table>", "<tr><td>City<td colspan=2>9 EUR"},
		{"comments.html", "", "Some words that stand alone. <!-- a --><script></script>"},
		{"blanks.html", "<div>", " <input type=hidden><svg></svg>"},
		{"prose.md", "", "## Hire\n\nA bike costs `9` EUR a [day](a). <!-- a -->\n\n"},
		{"open.md", "", "<!-- {# <table> ` ``\n"},
	} {
		for _, n := range []int{2000, 20_000} {
			source := c.start + strings.Repeat(c.part, n)
			b.Run(fmt.Sprint(c.name, "/", n), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					if _, _, err := documents.TextOf(c.name, source); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
