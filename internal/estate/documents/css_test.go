package documents_test

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/andybalholm/cascadia"
	"golang.org/x/net/html"
	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/internal/estate/documents"
)

const (
	hides     = "it may hide text"
	notJudged = "could not be judged"
)

func checkStyled(t *testing.T, styles, body, want, report string) {
	t.Helper()
	checkReading(t, "a.html", "<style>"+styles+"</style>"+body, want, report)
}

func TestEachKindOfSelectorHidesWhatItPicks(t *testing.T) {
	for _, c := range []struct{ selector, hidden, shown string }{
		{".internal p", "<div class=internal><div><p>Staff", "<div class=internal>a</div><p>b"},
		{"#notes > li", "<ul id=notes><li>Staff", "<div id=notes><ul><li>a"},
		{".tab:not(.active)", "<p class='tab active'>a<p class=tab>Staff", "<p class='tab active'>a"},
		{".prices span:first-child", "<p class=prices><span>Staff</span> <span>a</span>", "<p class=prices><b>a</b> <span>b</span>"},
		{"h2 + p", "<h2>a</h2> <p>Staff", "<h2>a</h2><div>b</div><p>c"},
		{"h2~p", "<h2>a</h2><div>b</div><p>Staff", "<p>a<h2>b</h2>"},
		{"li:nth-child(2n + 2)", "<ul><li>a<li>Staff", "<ul><li>a"},
		{"li:not(:nth-child(-n+1), .a)", "<ul><li>a<li>Staff", "<ul><li>a<li class=a>b"},
		{`[data-for="a > b, c"]`, `<p data-for="a > b, c">Staff`, "<p data-for=a>a"},
		{"P.a.b", "<p class='b a'>Staff", "<p class=a>a"},
		{`.md\:off`, "<p class=md:off>Staff", "<p class=md>a"},
		{".unused, /* old */ .a", "<p class=a>Staff", "<p>a"},
		{":is(.a, .b) p", "<div class=b><p>Staff", "<p>a"},
		{":where(.a)", "<p class=a>Staff", "<p>a"},
		{".faq:not(:hover, :focus-within) p", "<div class=faq><p>Staff", "<p>a"},
		{"nav ~ p", "<nav>a</nav><p>Staff", "<p>a"},
	} {
		checkStyled(t, c.selector+" { display: none }", c.hidden, "*", hides+`, which the agent reads all the same ("Staff`)
		checkStyled(t, c.selector+" { display: none }", c.shown, "*", "")
	}
}

func TestARuleThatCannotBeJudgedIsReported(t *testing.T) {
	for _, styles := range []string{
		".a{display:var(--shown)}",
		".a{visibility:var(--shown, hidden)}",
		".a{opacity:calc(1 - var(--away))}",
		"@media (max-width: 600px){.a{display:none}}",
		"@media (max-width: 600px){.a{display:none}} @media (min-width: 601px){.a{display:block}}",
		"@media screen and (min-width:1px){@supports (color:red){.a{opacity:0}}}",
		"@media print , screen and (color){.a{display:none}}",
		"@container (width < 9em){.a{display:none}}",
		".a{@media (width < 9em){display:none}}",
		".a{height:2em} @media (width < 9em){.a{overflow:hidden}}",
		"@layer b, a; @layer a{.a{display:none}} @layer b{p.a{display:block}}",
		".a:has(> b){display:none}",
		".a:is(div *){display:none}",
		".a:not(div > *){display:none}",
		".a:unheard-of{display:none}",
	} {
		checkStyled(t, styles, "<p class=a>Staff", "Staff", notJudged)
		checkStyled(t, styles, "<p>a", "a", "")
		checkStyled(t, styles, "<nav class=a>Home</nav><main>a</main>", "a", "")
	}

	checkReading(t, "a.html", "<style media='(width < 9em)'>p{display:none}</style><p>a", "a", notJudged)
	checkReading(t, "a.html", "<p style='display:var(--a)'>a", "a", notJudged)
	checkStyled(t, "@media (width < 9em){u{text-decoration:line-through}}", "<u>12</u>", "12", "not applied")
	checkStyled(t, "@media (width < 9em){li{list-style:lower-alpha}}", "<ol><li>a", "1. a", "other labels")
	checkStyled(t, "@media (width < 9em){u{display:block}}", "<u>Day</u><u>Week</u>", "Day Week", "two words")
	checkStyled(t, "@media (width < 9em){p{color:#fff}}", "<p>4711", "4711", "colour of its background")
}

func TestRulesThatHideNoTextAreNotReported(t *testing.T) {
	for _, styles := range []string{
		"@media print{p{display:none}}",
		"@media print and (color){p{display:none}}",
		":-ms-input-placeholder{color:#fff}",
		"@keyframes a{p{opacity:0}}",
		"p:hover, p:focus-visible{display:none}",
		"p::-webkit-scrollbar, p::before, p:first-line{display:none}",
		"/* p{display:none} */",
		`p{background:url("a;display:none}")}`,
		"p{font-size:var(--size);color:var(--ink)}",
		"@media (prefers-color-scheme: dark){body{background:#000} p{color:#fff}}",
		":root{--ink:#000;--paper:#fff} .dark{--ink:#fff;--paper:#000} p{color:var(--ink);background:var(--paper)}",
	} {
		checkStyled(t, styles, "<p>a", "a", "")
	}
}

func TestBracesInAStyleAttributeSpoilOnlyTheirDeclaration(t *testing.T) {
	checkStyled(t, "u{text-decoration:line-through}", "<p style='width:{% w %}; p{display:none}'><u>9</u>", "~~9~~", "")
	checkStyled(t, "", "<p style='width:{{ w }}px; display:none'>a", "a", hides)
}

func TestTheStrongestDeclarationWins(t *testing.T) {
	for styles, report := range map[string]string{
		".a{display:none} .a{display:block}":                     "",
		".a{display:block} .a{display:none}":                     hides,
		"#b{display:block} p.a{display:none}":                    "",
		"#b{display:block} p{display: none ! IMPORTANT}":         hides,
		"#b{visibility:hidden} p{display:block!important}":       hides,
		":where(#b){display:block} p{display:none}":              hides,
		"@layer a{#b{display:block}} p{display:none}":            hides,
		"p{display:block; &{display:none}}":                      hides,
		"body{ .c{color:red} #b{display:none} }":                 hides,
		"p{ &.a{display:none} }":                                 hides,
		"div{ p{display:none} }":                                 "",
		"p{*zoom:1;display} } <!-- @import 'a'; p{display:none}": hides,
		"p{display:none":                                         hides,
	} {
		checkStyled(t, styles, "<p class=a id=b>a", "a", report)
	}

	checkStyled(t, "#a{display:none}", "<p id=a style='display:block'>a", "a", "")
	checkStyled(t, "p{display:none!important}", "<p style='display:block'>a", "a", hides)
	checkStyled(t, "p{display:block!important}", "<p hidden>a", "a", hides)
	checkStyled(t, ".card{display:flex}", "<p class='card d-none'>a", "a", hides)
	checkStyled(t, ".card{display:flex}", "<p class='card hidden'>a", "a", hides)
	checkStyled(t, "p{font:0/0 a}", "<p>a", "a", hides)
	checkStyled(t, `p::after{content:"Sold out!"}`, "<p>a", "a", "text that a style adds")
	checkStyled(t, ".a{height:1em} p{overflow:hidden}", "<p class=a>a", "a", hides)
}

func TestAColourFromAVariableIsChecked(t *testing.T) {
	checkStyled(t, ":root{--paper:#fff} p{color:var(--paper)}", "<p>4711", "4711", "colour of its background")
	checkStyled(t, "p{color:var(--none, rgb(255, 255, 255))}", "<p>4711", "4711", "colour of its background")
	checkStyled(t, "a{--c:red} b{--c:blue} p{color:var(--c);background:var(--c)}", "<p>4711", "4711", "colour of its background")
}

func TestTooManyStylesAreReported(t *testing.T) {
	const tooMany = "too many styles"

	manyElements := strings.Repeat("<br>", 20_000) + "a"
	checkStyled(t, strings.Repeat("p{color:red}", 3000), manyElements, "*", tooMany)
	checkStyled(t, "br:nth-child(2n){color:red} br:nth-child(3n){color:red} br:last-of-type{color:red}", manyElements, "*", tooMany)
	checkStyled(t, strings.Repeat("a,b,c,d{", 15), "a", "a", tooMany)
	checkStyled(t, strings.Repeat("@media screen{", 100_000), "a", "a", tooMany)
	checkStyled(t, strings.Repeat("a,", 200_000)+"a{color:red}", "a", "a", tooMany)
	checkStyled(t, "."+strings.Repeat("a", 1<<20)+"{"+strings.Repeat("b{color:red}", 20_000), "a", "a", tooMany)

	// With backtracking, this would not end.
	checkStyled(t, ".a"+strings.Repeat(" div", 30)+"{display:none} div:not(.a"+strings.Repeat(" div", 30)+"){color:red}",
		strings.Repeat("<div>", 200)+"a", "a", "")
}

// Cascadia's own combinators are slow, but they are a second opinion.
func TestCombinatorsAgreeWithCascadia(t *testing.T) {
	tags := rapid.SampledFrom([]string{"<div>", "<div class=a>", "<section>", "<section class=b>", "</div>", "</section>"})
	compounds := rapid.SampledFrom([]string{"div", "*", ".a", "section.b", ":not(.a)", "div:last-child", ":nth-child(odd)"})
	combinators := rapid.SampledFrom([]string{" ", ">", " > ", "+", " ~ "})

	rapid.Check(t, func(t *rapid.T) {
		selector := compounds.Draw(t, "first")
		for range rapid.IntRange(0, 3).Draw(t, "steps") {
			selector += combinators.Draw(t, "combinator") + compounds.Draw(t, "compound")
		}

		source := fmt.Sprintf("<style>%s{text-decoration:line-through}</style>", selector) + strings.Join(rapid.SliceOfN(tags, 0, 20).Draw(t, "tags"), "")
		page, err := html.Parse(strings.NewReader(source))
		if err != nil {
			t.Fatal(err)
		}

		picks := cascadia.MustCompile(selector)
		struck := documents.StruckOut(page)
		for n := range page.Descendants() {
			if n.Type == html.ElementNode && struck(n) != picks(n) {
				t.Fatalf("%s: cascadia says %t for a <%s>", source, picks(n), n.Data)
			}
		}
	})
}

func FuzzCSS(f *testing.F) {
	f.Add(`@media screen{.a>b:not(.c,[d="e"])::after{content:"f"!important; &+i{color:var(--g,#fff)}}}`, "display:none")
	f.Fuzz(func(t *testing.T, styles, inline string) {
		page := "<style>" + styles + "</style><p class=a style='" + inline + "'><b>a</b><i>b</i>"
		if text, missed, _ := documents.TextOf("a.html", page); !utf8.ValidString(text + missed) {
			t.Errorf("got %q and %q", text, missed)
		}
	})
}

func TestStylesWhoseReachIsUnknownUndoNoHiding(t *testing.T) {
	checkStyled(t, ".a{display:none}", "<template><style>.a{display:block}</style></template><p class=a>a", "a", hides)
	checkStyled(t, ".x .a{ .z &{display:none} }", "<div class=x><div class=z><p class=a>a", "a", notJudged)
	checkStyled(t, ".a{ b, .z &{display:none} }", "<div class=z><p class=a>a", "a", hides)
	checkStyled(t, ".x .a{ b, &.z{display:none} }", "<p class='a z'>a", "a", "")
}

func TestAColourIsFoundBehindOtherValues(t *testing.T) {
	checkStyled(t, "p{background:none repeat scroll 0% 0 #000}", "<p>4711", "4711", "colour of its background")
	checkStyled(t, "p{background:none 5pt 2.5vw #000}", "<p>4711", "4711", "colour of its background")
	checkStyled(t, "p{background:none repeat scroll 0 0;color:#fff}", "<p>4711", "4711", "colour of its background")
	checkStyled(t, ":root{--a:var(--b);--b:#fff} p{color:var(--a)}", "<p>4711", "4711", "colour of its background")
	checkStyled(t, ":root{--a:#fff} p{color:var(--a, var(--wp--preset--color--contrast-on-light-ground, black))}", "<p>4711", "4711", "colour of its background")
	checkStyled(t, ":root{--a:var(--b);--b:var(--a)} p{color:var(--a)}", "<p>4711", "4711", "")
}

func TestAStyleSheetInMarkdownIsReportedIfItHides(t *testing.T) {
	checkReading(t, "a.md", "<style>\n.staff p { display: none }\n</style>\n\na", "*", `judged may hide text, which the agent reads all the same (".staff p")`)
	checkReading(t, "a.md", "<style>td { color: red }</style>\n\n```\n<style>p { display: none }</style>\n```", "*", "")
}

func TestAReportCountsItsFurtherExamples(t *testing.T) {
	checkReading(t, "a.html", "<p hidden>Loading<p hidden>Staff<p hidden>Staff<p hidden>Margin", "*", `("Loading" and 2 more)`)
	checkReading(t, "a.md", "{% include a.md %}\n\n{{ site.days }}", "*", `("{% include a.md %}" and 1 more); sync`)
	checkReading(t, "a.md", "{% include a.md %} and so on", "*", `("{% include a.md %}"); sync`)
	checkReading(t, "a.md", "{% if a %}b{% endif %}", "*", `("{% if a %}"); sync`)
	checkReading(t, "a.mdx", "In {year} it takes {days} days.", "*", `("{year}" and 1 more); sync`)
	checkReading(t, "a.html", "<!--#include file=a -->\n<p>b\n<!--#include file=c -->", "*", `and 1 more); sync`)

	page := ""
	for i := range 200 {
		page += fmt.Sprint("<p hidden>", i)
	}
	checkReading(t, "a.html", page, "*", `("0" and many more)`)
}
