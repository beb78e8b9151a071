package markdown_test

import (
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/internal/channel/email/markdown"
)

// shown returns the text of an HTML part, after checking that the part can neither load nor run anything.
func shown(t *testing.T, page string) string {
	t.Helper()
	tags := strings.Fields("html body div p br hr h1 h2 h3 h4 h5 h6 ul ol li blockquote pre code em strong del a table thead tbody tr th td")
	attributes := strings.Fields("dir start value class border cellpadding style")
	address := regexp.MustCompile(`(?i)^(https?://|ftp://|mailto:|tel:)`)
	var text strings.Builder
	for z := html.NewTokenizer(strings.NewReader(page)); z.Next() != html.ErrorToken || !errors.Is(z.Err(), io.EOF); {
		switch token := z.Token(); token.Type {
		case html.TextToken:
			text.WriteString(token.Data)
		case html.DoctypeToken:
		default:
			if !slices.Contains(tags, token.Data) {
				t.Fatalf("%v in %s", token, page)
			}
			for _, a := range token.Attr {
				if !slices.Contains(attributes, a.Key) && (a.Key != "href" || !address.MatchString(a.Val)) {
					t.Fatalf("%v in %s", token, page)
				}
			}
		}
	}
	return text.String()
}

var plainTexts = []string{
	"Two cost 2 * 9 euros, and a crate 2*9*3 or 2**3 or 4**5.",
	"A4: 9 €*, A3: 12 €*, A2: 15 €*\n\n* with VAT",
	"*with VAT\nPoster 9 €*",
	"*see a*b",
	"*a * b",
	"a * b* c",
	"> €50: free\n  > 5 kg: 9 euros",
	"a | b\n--|--\nc | d | e",
	"Open __my file__.txt",
	"Card ****1234 or 5678****, of a***b@a.example and c***d@a.example",
	"Send my_file_name.pdf, __init__, _old_.pdf or https://a.example/_x_/y?a=1&copy=2 to ada_b_@a.example",
	"*a and b_",
	"Write <order number>, <b>this</b>, <!-- that --> or <order:7> to Ada <ada@a.example>",
	"<div>\nA & B\n</div>\n\n<script>alert(1)</script>",
	"Thanks\n-- \nAda Shop\n  Main Street 1\n\n\n\n12345 Town\n===",
	"Poster 9.00\n+ 4.90 postage\n+ 1.00 tube\n- 2.00 discount",
	"> 5 kg: 9 euros\n>= 10 kg: 12 euros",
	"~~~ Sale ~~~\n3~5 days, or 7~9, or ~a~\n###\n#1 in C#",
	"``` is how code begins",
	"```two words",
	"```12345",
	"[1]: note\n\nSee [1] and [your name].",
	`Open \\server\share or C:\Users\ada`,
	`Open C:\_data\*.pdf, \\server\_share\#1 or D:\My Files\ada\_new\*.pdf` + "\nnow",
}

func TestPlainTextIsUnharmed(t *testing.T) {
	for _, text := range plainTexts {
		plain, page := markdown.Render(text)
		if plain != text || !slices.Equal(strings.Fields(shown(t, page)), strings.Fields(text)) {
			t.Errorf("%q became %q and\n%s", text, plain, page)
		}
	}
}

var markdownTexts = []struct{ text, plain, html string }{
	{"## Options\n\n**Express** is *fast*, _new_ and __very good__.", "Options\n\nExpress is fast, new and very good.",
		"<h2>Options</h2>\n<p><strong>Express</strong> is <em>fast</em>, <em>new</em> and <strong>very good</strong>.</p>"},
	{"***All*** (*of* it) これは**重要**です", "All (of it) これは重要です", "これは<strong>重要</strong>です"},
	{"**Ada**\r\nMain Street 1\r\nTown", "Ada\nMain Street 1\nTown", "<strong>Ada</strong><br>\nMain Street 1<br>\nTown"},
	{"\"*a*\" and **b\nc**", "\"a\" and b\nc", "<em>a</em>&quot; and <strong>b<br>\nc</strong>"},
	{"# a\rb", "a\nb", "<h1>a</h1>"},
	{"- a", "- a", "<p>- a</p>"},
	{"~~20~~ 15", "~~20~~ 15", "<del>20</del> 15"},
	{"3. Mai\n7. Juni", "3. Mai\n7. Juni", "<li value=\"3\">Mai</li>\n<li value=\"7\">Juni</li>"},
	{"- a\n\n\t12. b\n\n\t*", "- a\n\n\t12. b\n\n\t*", `<li value="12">`},
	{"1. only", "1. only", "<li value=\"1\">only</li>"},
	{"- **a**\n  more\n- b\n  - c", "- a\n  more\n- b\n  - c", "<li>b\n<ul>\n<li>c</li>"},
	{"- a\n  - b", "- a\n  - b", "<li>a\n<ul>"},
	{"- # a", "- a", "<li>\n<h1>a</h1>"},
	{"-", "-", "<li></li>"},
	{"> **a**\n> b", "> a\n> b", "<blockquote>"},
	{"Run `a\\*b`:\n```sh\n# **x**\n```\nDone", "Run a\\*b:\n# **x**\nDone", "<code>a\\*b</code>"},
	{`\*a\* &amp; &lt;b&gt;`, "*a* & <b>", "*a* &amp; &lt;b&gt;"},
	{"| a | b |\n|---|--:|\n| **c** | 9 |", "| a | b |\n|---|--:|\n| c | 9 |", `<table border="1"`},
	{"a | b\n--|--\nc \\| d | e", "a | b\n--|--\nc | d | e", "<td>c | d</td>"},
	{"[our **prices**](https://a.example/p?a=1&b=2)", "our prices (https://a.example/p?a=1&b=2)", `<a href="https://a.example/p?a=1&amp;b=2">our <strong>prices</strong></a>`},
	{"<https://a.example> <http://b.example>", "https://a.example http://b.example", `<a href="https://a.example">`},
	{"See https://a.example/p_.", "See https://a.example/p_.", `<a href="https://a.example/p_">https://a.example/p_</a>.</p>`},
	{"www.a.example/p__\nNext", "www.a.example/p__\nNext", `<a href="http://www.a.example/p__">www.a.example/p__</a><br>`},
	{"_See https://a.example/p_", "See https://a.example/p", `/p</a></em>`},
	{"<https://a.example>_", "https://a.example_", `>https://a.example</a>_`},
	{`**C:\data** has my\_file`, `C:\data has my_file`, `<strong>C:\data</strong> has my_file`},
	{"See https://a.example/p.", "See https://a.example/p.", `<a href="https://a.example/p">`},
	{"[a@a.example](mailto:a@a.example) [123](tel:123) [https://a.example](https://a.example)", "a@a.example 123 https://a.example", `<a href="tel:123">123</a>`},
	{"[https://a.example](https://b.example)", "https://a.example (https://b.example)", `<p>https://a.example (<a href="https://b.example">https://b.example</a>)</p>`},
	{"[a.example](https://a.example@b.example)", "a.example (https://a.example@b.example)", `<p>a.example (<a`},
	{"[a.example](https://a.www.example)", "a.example (https://a.www.example)", `<p>a.example (<a`},
	{"[https://shop](https://b.example)", "https://shop (https://b.example)", `<p>https://shop (<a`},
	{"[**a**。example](https://b.example)", "a。example (https://b.example)", `。example (<a`},
	{"[a@a](mailto:b@b.example)", "a@a (mailto:b@b.example)", `<p>a@a (<a`},
	{"[030 12 34](tel:900)", "030 12 34 (tel:900)", `<p>030 12 34 (<a`},
	{"[030 12 34](tel:0301234)", "030 12 34 (tel:0301234)", `>030 12 34</a>`},
	{"[A.example](https://www.a.example/p)", "A.example (https://www.a.example/p)", `>A.example</a>`},
	{"[Order 1234.](https://a.example)", "Order 1234. (https://a.example)", `>Order 1234.</a>`},
	{`[a](https://a.example "b &amp; <c>") ![d](x 'e')`, `a (https://a.example) "b & <c>" d (x) "e"`, `a</a> &quot;b &amp; &lt;c&gt;&quot; d (x) &quot;e&quot;`},
	{"https://www.müller.example or https://a.example/Köln", "https://www.müller.example or https://a.example/Köln", "<p>https://www.müller.example or https://a.example/Köln</p>"},
	{"https://shop.at.österreich.example", "https://shop.at.österreich.example", "<p>https://shop.at.österreich.example</p>"},
	{"https://a.example\nNext", "https://a.example\nNext", `<a href="https://a.example">`},
	{"![logo](https://a.example/l.png)", "logo (https://a.example/l.png)", `<a href="https://a.example/l.png">logo</a>`},
	{"![](https://a.example/l.png)", "https://a.example/l.png", `>https://a.example/l.png</a>`},
	{"[![l](https://a.example/l)](https://b.example)", "l (https://a.example/l) (https://b.example)", `>l</a> (<a href="https://b.example">`},
	{"[![](tel:1)](https://b.example)", "tel:1 (https://b.example)", `<a href="https://b.example">tel:1</a>`},
	{"[a](JavaScript:x) [b](java&#115;cript:x) ![c](data:image/png;base64,AA) [d]()", "a b c d", "<p>a b c d</p>"},
	{"![![a\nb](x)](y)", "a\nb (x) (y)", "<p>a<br>\nb (x) (y)</p>"},
	{"![a](DATA:image/png;base64,AA) [b](HTTPS://a.example)", "a b (HTTPS://a.example)", `<p>a <a href="HTTPS://a.example">b</a>`},
	{"[a](view-source:https://a.example)", "a (view-source:https://a.example)", "<p>a (view-source:https://a.example)</p>"},
	{"[a](x&amp;lt;)", "a (x&lt;)", "<p>a (x&amp;lt;)</p>"},
	{"[a](ms-word:x) [<b>](/prices)", "a (ms-word:x) <b> (/prices)", "<p>a (ms-word:x) &lt;b&gt; (/prices)</p>"},
}

func TestMarkdownIsRendered(t *testing.T) {
	for _, c := range markdownTexts {
		plain, page := markdown.Render(c.text)
		shown(t, page)
		if plain != c.plain || !strings.Contains(page, c.html) {
			t.Errorf("%q became %q and\n%s", c.text, plain, page)
		}
	}
}

func TestOnlyMarksAndLinksFormatAPage(t *testing.T) {
	for text, want := range map[string]bool{
		"Hello,\n\nit is <b>2*9*3</b>.\nAda": false, "": false, "It is **here**.": true, "- a\n- b": true, "See https://a.example": true,
	} {
		if _, page := markdown.Render(text); markdown.IsFormatted(page) != want {
			t.Errorf("%q is formatted: %t", text, !want)
		}
	}
}

func TestCostlyTextStaysPlain(t *testing.T) {
	texts := []string{strings.Repeat("a", 70_000), strings.Repeat("a\n", 2000), strings.Repeat("|a", 100)}
	for _, mark := range "*_~`[<>+-.)\\" {
		texts = append(texts, strings.Repeat(string(mark), 6000))
	}
	for _, text := range texts {
		if plain, page := markdown.Render(text); plain != text || page != "" {
			t.Errorf("%.20q was rendered", text)
		}
	}
}

// A search without a bound would read the whole text again at each backslash.
func TestSearchForTheStartOfAPathIsBounded(t *testing.T) {
	word := `C:\` + strings.Repeat("a", 300)
	if plain, _ := markdown.Render(word + `\*`); plain != word+"*" {
		t.Errorf("got %q", plain)
	}
}

// No text is known to make the parser panic. FuzzRender looks for one.
func TestTextStaysPlainIfTheParserPanics(t *testing.T) {
	markdown.BreakParser(t)
	if plain, page := markdown.Render("**a**"); plain != "**a**" || page != "" {
		t.Errorf("got %q and %q", plain, page)
	}
}

// checkLetters fails if a part has some letter less often than the text.
func checkLetters(t *testing.T, text, part string) {
	t.Helper()
	for _, letter := range strings.Split("abcdefghijklmnopqrstuvwxyz", "") {
		if strings.Count(part, letter) < strings.Count(text, letter) {
			t.Errorf("%q lost the letter %s in %q", text, letter, part)
		}
	}
}

func FuzzRender(f *testing.F) {
	for _, text := range plainTexts {
		f.Add(text)
	}
	for _, c := range markdownTexts {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		plain, page := markdown.Render(text)
		if visible := shown(t, page); page != "" && !strings.ContainsAny(text, "&:`") { // these may begin an entity, an address or a language
			checkLetters(t, text, plain)
			checkLetters(t, text, visible)
		}
		if page == "" && len(text) < 1000 && strings.Count(text, "|") < 32 {
			t.Errorf("%q was not rendered", text)
		}
		if !strings.ContainsAny(text, "*_`#[<&\\\r\x00") && plain != text {
			t.Errorf("%q has no marks, and became %q", text, plain)
		}
	})
}
