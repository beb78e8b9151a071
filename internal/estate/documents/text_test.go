package documents_test

import (
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/estate/documents"
)

func TestNamesBecomePaths(t *testing.T) {
	for name, want := range map[string]string{
		"Rückgabe und Umtausch.md":       "help/Ruckgabe-und-Umtausch.md",
		"Ru\u0308ckgabe und Umtausch.md": "help/Ruckgabe-und-Umtausch.md",
		"Größen & Maße/FAQ (v1.2).PDF":   "help/Grossen-Masse/FAQ-v1.2.PDF",
		"退货.md":                          "help/28ea9851.md",
	} {
		if got := documents.PagePath("help/", name); got != want {
			t.Errorf("%s became %s, want %s", name, got, want)
		}
	}
	for _, stem := range []string{"FAQ ", strings.Repeat("long/", 40)} {
		if a := documents.PagePath("help/", stem+"я.md"); a == documents.PagePath("help/", stem+"ю.md") {
			t.Errorf("two names became %s", a)
		}
	}
}

func TestTextAsEditorsSaveIt(t *testing.T) {
	const text = "# Größe\n\nA3 kostet 12 €.\n"
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	d := newDesk(t, "bom.md", "\ufeff"+strings.ReplaceAll(text, "\n", "\r\n"), "utf16.TXT", utf16, "mac.txt", "# Größe\r\rA3 kostet 12 €.\r",
		"latin.htm", "<meta charset=iso-8859-15><h1>Gr\xf6\xdfe</h1><p>A3 kostet 12 \xa4.")
	d.sync(gently, "created bom.md, created latin.htm, created mac.txt, created utf16.TXT")
	for path, got := range d.texts() {
		if got != text {
			t.Errorf("%s has %q", path, got)
		}
	}
}

func TestHTML(t *testing.T) {
	for page, want := range map[string]string{
		`<title>Pay</title><style>p{}</style><nav>Home</nav><p>A &amp; B &lt; 5<script>x()</script><img src="data:,x">`: "# Pay\n\nA & B < 5\n",
		`<title>Shop</title><header>Shop</header><main><h1>Pay</h1><p hidden>By <a href="/card">card</a></main>`:        "# Pay\n\nBy [card](/card)\n",
		`<table><tr><td>Zone 1<td>5 EUR</table>`:                                  "| Zone 1 | 5 EUR |",
		`<table><tr><td>Zone 1<td>5 EUR<tr><td><ul><li>a</ul></table>`:            "| - a |  |",
		`<details><summary>Price?</summary><del>12</del> 9<sup>1</sup></details>`: "Price?\n\n~~12~~ 9^1\n",
		`<p>2 * 3 [a_b]`: "2 * 3 [a_b]\n",
		`<title>Returns</title><p># of days<p><span>~~~</span><pre><span># code</span></pre>`: "# Returns\n\n\\# of days\n\n\\~~~\n\n```\n# code\n```\n",
		`<table><tr><td>S | M<td>5 EUR</table>`:                                               `| S \| M | 5 EUR |`,
		`<title>Returns</title><h1></h1><p><b>Order</b> # 1 <kbd># a</kbd>`:                   "# Returns\n\n**Order** # 1 `# a`\n",
		`<table><tr><td><code>S|M</code><td>5 EUR</table>`:                                    "| `S\\|M` | 5 EUR |",
		`<table role=presentation><tr><td><pre>ls | wc</pre></table>`:                         "```\nls | wc\n```",
		`<h1><span># a</span></h1><p>b <span># 1</span> <kbd><span># c</span></kbd>`:          "# # a\n\nb # 1 `# c`\n",
		`<h1>a</h1><p><font># b</font><br><span># c</span>`:                                   "# a\n\n\\# b  \n\\# c\n",
		strings.Repeat("<blockquote>", 20) + "a":                                              "nested more than",
		strings.Repeat("<div>", 1000):                                                         "cannot be read as HTML",
		strings.Repeat("<br>", 200_001):                                                       "more than 200000 tags",
		`<table><tr><td colspan=99999 rowspan=99999>a` + strings.Repeat("<tr>", 300):          "more than 200000 cells",
	} {
		got, err := documents.HTMLText([]byte(page))
		if whole := strings.HasSuffix(want, "\n"); whole && got != want || !strings.Contains(fmt.Sprint(got, err), want) {
			t.Errorf("%.80s: got %q and %v, want %q", page, got, err, want)
		}
	}
}

func TestTextThatBeginsALineInHTMLBecomesNoHeading(t *testing.T) {
	for _, page := range []string{
		"# b",
		"<p>\n  <span># b</span>\n</p>",
		"<p><span>a<br># b</span>",
		"<p>a<br>\n<span># b</span>",
		"<div><p>a</p><span># b</span></div>",
		"<p><!-- a --><span></span><u><span># b</span></u>",
		"<center><span># b</span></center>",
		"<ul><li># b</ul>",
		"<blockquote><span># b</span></blockquote>",
	} {
		if got, err := documents.HTMLText([]byte("<h1>Title</h1>" + page)); !strings.HasSuffix(got, `\# b`+"\n") {
			t.Errorf("%q: got %q and %v, want the mark escaped", page, got, err)
		}
	}
}

func TestLongDocumentsAreSplitAtTheirHeadings(t *testing.T) {
	filler := strings.Repeat("Words. ", 700) + "\n\n"
	text := "---\ntitle: Terms\n---\nTerms\n=====\n\n## Returns\n\n```\n## no heading\n```\n\n" +
		"### Q\n\nWhen?\n" + filler + "### Q\n\nHow?\n" + filler + "### Q\n\nHow?\n\n" +
		"## Long\n\n" + strings.Repeat("A sentence. ", 1000)
	pages, err := documents.Split("t.md", text)
	var got []string
	for _, p := range pages {
		got = append(got, fmt.Sprintf("%s: %.36s", p.Path, strings.Join(strings.Fields(p.Text), " ")))
	}
	const want = "t.md: --- title: Terms ---\n" +
		"t.md/returns: # Terms ## Returns ``` ## no heading\n" +
		"t.md/q-when: # Terms ## Returns ### Q When? Words\n" +
		"t.md/q-how: # Terms ## Returns ### Q How? Words.\n" +
		"t.md/q-how-2: # Terms ## Returns ### Q How?\n" +
		"t.md/long: # Terms ## Long A sentence. A senten\n" +
		"t.md/long-part-2: # Terms ## Long A sentence. A senten"
	if err != nil || strings.Join(got, "\n") != want {
		t.Errorf("got %v and\n%s", err, strings.Join(got, "\n"))
	}
	if _, err := documents.Split("t.md", strings.Repeat("# a\nb\n", 3000)); err == nil {
		t.Error("3,000 sections were taken")
	}
}

// Every page can be stored, under a path of its own, and no word of the body is lost.
func FuzzSplit(f *testing.F) {
	f.Add("a b", "# A\n", "## B\n", "\n\n")
	f.Add("退货/..", "A\n---\n", "#\n", "ü")
	f.Fuzz(func(t *testing.T, name, first, second, filler string) {
		filler = strings.Repeat(filler, documents.MaxPage/(len(filler)+1)+1)
		text := first + "\n\nonce\n\n" + filler + second + "\n\ntwice\n\n" + filler + first
		if !utf8.ValidString(text) || strings.Contains(name, "\x00") {
			return
		}
		pages, err := documents.Split(documents.PagePath(strings.Repeat("p", documents.MaxPrefix-1)+"/", name+".markdown"), text)
		if err != nil {
			return
		}
		seen, all := map[string]bool{}, ""
		for _, p := range pages {
			if records.ValidatePath(p.Path) != nil || records.ValidateText("text", (*records.LongText)(&p.Text)) != nil || seen[p.Path] {
				t.Errorf("the page %q has %d bytes", p.Path, len(p.Text))
			}
			seen[p.Path], all = true, all+p.Text
		}
		if !strings.Contains(all, "once") || !strings.Contains(all, "twice") {
			t.Error("a word is lost")
		}
	})
}

func FuzzHTML(f *testing.F) {
	f.Add([]byte("<table><tr><th colspan=2>a<tr><td><ul><li>b<td rowspan=2>c</table>"))
	f.Fuzz(func(t *testing.T, page []byte) {
		if text, _ := documents.HTMLText(page); !utf8.ValidString(text) {
			t.Errorf("got %q", text)
		}
	})
}

// pdf returns a document with a page for each list of operators. Readers rebuild the table of offsets that it lacks.
func pdf(pages ...string) string {
	kids, objects := "", ""
	for i, page := range pages {
		kids += fmt.Sprint(3+2*i, " 0 R ")
		objects += fmt.Sprintf("%d 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 595 842]/Contents %d 0 R"+
			"/Resources<</Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica/Encoding/WinAnsiEncoding>>>>>>>> endobj\n"+
			"%[2]d 0 obj <</Length %d>> stream\n%s\nendstream endobj\n", 3+2*i, 4+2*i, len(page), page)
	}
	return fmt.Sprintf("%%PDF-1.4\n1 0 obj <</Type/Catalog/Pages 2 0 R>> endobj\n2 0 obj <</Type/Pages/Kids[%s]/Count %d>> endobj\n%strailer <</Root 1 0 R>>\n", kids, len(pages), objects)
}

const (
	pdfPage = "BT /F 20 Tf 72 760 Td (R\\374ckgabe) Tj /F 11 Tf 0 -30 Td (You can return a print) Tj 0 -13 Td (within 30 days.) Tj 0 -30 Td (It is free.) Tj ET"
	pdfText = "# Rückgabe\n\nYou can return a print\nwithin 30 days.\n\nIt is free.\n"
	pdfScan = "0 0 100 100 re f"
)

func TestPDFs(t *testing.T) {
	documents.InterpretFor(t, time.Hour)
	d := newDesk(t, "a.pdf", pdf(pdfPage), "b.pdf", pdf(pdfPage, pdfScan), "cut.pdf", pdf(pdfPage)[:40], "scan.pdf", pdf(pdfScan), "text.pdf", "words")
	d.sync(gently, "created a.pdf, skipped b.pdf, created b.pdf, failed cut.pdf, skipped scan.pdf, failed text.pdf")
	if got := d.texts()["help/a.pdf"]; got != pdfText || !strings.Contains(d.read[1].Skipped, "1 page without text") || !strings.Contains(d.read[3].Skipped, "OCR") {
		t.Errorf("got %q, and %+v", got, d.read[1:])
	}
	d.write("a.pdf", pdf(pdfPage)+"% exported again", "b.pdf", pdf(pdfScan))
	d.sync(pruning, "updated a.pdf, skipped b.pdf, failed cut.pdf, skipped scan.pdf, failed text.pdf")

	// An edited section that the document has lost keeps it from ever being current.
	obsolete := records.Origin{To: "help/", Document: "a.pdf"}
	d.do(records.Request{Method: records.Put, ID: "help/a.pdf/old", Text: new(records.LongText("old")), Synced: true, Origin: obsolete})
	d.edit("help/a.pdf/old", "edited")
	d.sync(gently, "skipped b.pdf, failed cut.pdf, skipped scan.pdf, failed text.pdf, skipped a.pdf/old")
}

func TestAPDFThatTakesTheInterpreterLongIsReadAgain(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles PDFium")
	}
	documents.InterpretFor(t, time.Nanosecond)
	d := newDesk(t, "a.pdf", pdf(pdfPage))
	d.sync(gently, "created a.pdf")
	if got := d.texts()["help/a.pdf"]; got != pdfText {
		t.Errorf("got %q", got)
	}
}
