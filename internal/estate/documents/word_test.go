package documents_test

import (
	"archive/zip"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/estate/documents"
	"github.com/seat-tenure/tenure/internal/lib/platform"
)

// docx returns a Word file. more has the names of other parts and their content in turn.
func docx(body string, more ...string) string {
	const schemas = "http://schemas.openxmlformats.org/"

	var b strings.Builder
	archive := zip.NewWriter(&b)
	rels, _ := archive.Create("_rels/.rels")
	fmt.Fprintf(rels, `<Relationships xmlns="%spackage/2006/relationships">`+
		`<Relationship Id="a" Type="%[1]sofficeDocument/2006/relationships/officeDocument" Target="word/document.xml"/></Relationships>`, schemas)

	for part := range slices.Chunk(append(more, "document", "<w:body>"+body+"</w:body>"), 2) {
		file, _ := archive.Create("word/" + part[0] + ".xml")
		fmt.Fprintf(file, `<w:%s xmlns:w="%swordprocessingml/2006/main">%s</w:%[1]s>`, part[0], schemas, part[1])
	}
	_ = archive.Close()

	return b.String()
}

func wordRun(properties, text string) string {
	return "<w:r><w:rPr>" + properties + "</w:rPr><w:t>" + text + "</w:t></w:r>"
}

func wordParagraph(text string) string { return "<w:p>" + wordRun("", text) + "</w:p>" }

func TestWordFilesAreRead(t *testing.T) {
	if _, err := exec.LookPath("pandoc"); err != nil {
		t.Skip("it needs pandoc")
	}

	cell := func(properties, text string) string {
		return "<w:tc><w:tcPr>" + properties + "</w:tcPr>" + wordParagraph(text) + "</w:tc>"
	}
	table := `<w:tbl><w:tblGrid><w:gridCol w:w="9"/><w:gridCol w:w="9"/></w:tblGrid><w:tr>` + cell(`<w:vMerge w:val="restart"/>`, "City") + cell("", "9") +
		"</w:tr><w:tr>" + cell("<w:vMerge/>", "") + cell("", "40") + "</w:tr></w:tbl>"
	changed := `<w:p><w:del w:id="1" w:author="a"><w:r><w:delText>8</w:delText></w:r></w:del>` + wordRun(`<w:vanish w:val="0"/>`, "9") +
		wordRun(`<w:vertAlign w:val="superscript"/>`, "1") + "</w:p>"

	checkReading(t, "a.docx", docx(changed+table), "9^1\n\n| City | 9 |\n|---|---|\n| City | 40 |", "")
	checkReading(t, "a.docx", docx(`<w:p><w:fldSimple w:instr="REF a">`+wordRun("", "9")+"</w:fldSimple></w:p>"), "*", "a field")
	checkReading(t, "a.docx", docx("<w:p><w:r><w:pict><w:txbxContent/></w:pict></w:r></w:p>"), "", "a text box")

	commented := `<w:p><w:commentRangeStart w:id="1"/>` + wordRun("", "Hire") + `<w:commentRangeEnd w:id="1"/></w:p>`
	comment := `<w:comment w:id="1" w:author="a">` + wordParagraph("Staff") + "</w:comment>"
	checkReading(t, "a.docx", docx(commented, "comments", comment), "Hire", "")

	checkReading(t, "a.docx", docx("", "numbering", `<w:lvl><w:lvlText w:val="%1.%2"/></w:lvl>`), "", "automatic numbers")

	dated := `<w:p><w:pPr><w:pStyle w:val="Date"/></w:pPr>` + wordRun("", "May") + "</w:p>" + wordParagraph("Hire")
	checkReading(t, "a.docx", docx(dated, "styles", `<w:style w:type="paragraph" w:styleId="Date"><w:name w:val="Date"/></w:style>`), "May\n\nHire", "")

	d := newDesk(t, "a.docx", docx(wordParagraph("Hire"), "ftr", wordParagraph("Valid until May")))
	d.sync(gently, "skipped a.docx, created a.docx")
	d.sync(gently, "skipped a.docx")
	if !d.read[0].Current {
		t.Error("an unchanged file was read again")
	}

	for want, file := range map[string]string{
		"Staff":           docx("<w:p>" + wordRun("<w:vanish/>", "Staff") + "</w:p>"),
		"more than":       docx(strings.Repeat(" ", 9<<20)),
		"paragraphs":      docx(strings.Repeat("<w:p/>", 15_001)),
		"not a Word file": "words",
	} {
		if _, _, err := documents.TextOf("a.docx", file); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestWhatPandocLosesIsReported(t *testing.T) {
	const (
		number = `<w:numPr><w:numId w:val="1"/></w:numPr>`
		styles = `<w:style w:styleId="old"><w:rPr><w:strike/></w:rPr></w:style><w:style w:styleId="h"><w:name w:val="heading 1"/></w:style>` +
			`<w:style w:styleId="clause"><w:basedOn w:val="h"/><w:pPr>` + number + "</w:pPr></w:style>"
	)

	styled := func(style, properties string) string {
		return docx(`<w:p><w:pPr><w:pStyle w:val="`+style+`"/>`+properties+"</w:pPr>"+wordRun("", "Hire")+"</w:p>", "styles", styles)
	}
	footer := func(runs ...string) string {
		return docx("", "ftr", "<w:p>"+wordRun("", strings.Join(runs, "</w:t></w:r><w:r><w:t>"))+"</w:p>")
	}

	for i, c := range []struct{ file, want string }{
		{styled("old", ""), "strikes out"},
		{styled("h", number), "automatic numbers"},
		{styled("clause", ""), "automatic numbers"},
		{styled("h", ""), ""},
		{styled("list", number), ""},
		{docx("<w:p><w:pPr>"+number+`</w:pPr></w:p><w:p><w:pPr><w:pStyle w:val="h"/></w:pPr>`+wordRun("", "Hire")+"</w:p>", "styles", styles), ""},
		{footer("Valid ", "until ", "31 May"), "Valid until 31 May"},
		{footer("Seite ", "12", " von ", "30"), ""},
		{docx("", "hdr", `<w:p><w:pict><w:textpath string="VOID"/></w:pict></w:p>`), "VOID"},
		{docx("", "footnotes", "<w:footnote><w:p><w:fldSimple/></w:p></w:footnote>"), "a field"},
		{docx("<w:p><w:r><w:instrText> SEQ Table </w:instrText></w:r></w:p>"), "caption"},
		{docx("<w:p><w:r><w:ruby/></w:r></w:p>"), "phonetic"},
		{docx("<w:p><w:r><w:ptab/></w:r></w:p>"), "tab"},
		{docx(`<w:p><w:dir w:val="ltr"/></w:p>`), "direction"},
		{docx(`<w:tbl><w:tr><w:trPr><w:del w:id="1"/></w:trPr></w:tr></w:tbl>`), "deleted or hidden"},
		{docx("<w:tbl><w:tr><w:trPr><w:hidden/></w:trPr></w:tr></w:tbl>"), "deleted or hidden"},
	} {
		missed, err := documents.InspectWord(c.file)
		if err != nil || !strings.Contains(missed, c.want) || c.want == "" && missed != "" {
			t.Errorf("%d: got %q and %v, want %q", i, missed, err, c.want)
		}
	}
}

func TestWordFilesSayWhatToInstall(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	checkReading(t, "a.docx", docx(wordParagraph("Hire")), "", "install pandoc")
}

// The test runs itself in a second process. A fake pandoc kills that process, and reports if it survives its parent.
func TestPandocEndsWithItsParent(t *testing.T) {
	const script = "#!/bin/sh\necho started >&3\nkill -KILL $PPID\nwhile kill -0 $PPID; do :; done\necho survived >&3\n"

	if platform.Portable {
		t.Skip("it needs parent-death signals")
	}
	if os.Getenv("START_PANDOC") != "" {
		_, _, err := documents.TextOf("a.docx", docx(wordParagraph("Hire")))
		t.Fatal("it was not killed:", err)
	}

	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "pandoc"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()

	parent := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	parent.Env = append(os.Environ(), "START_PANDOC=1", "PATH="+dir, "TMPDIR="+dir)
	parent.ExtraFiles = []*os.File{w}
	out, _ := parent.CombinedOutput()
	_ = w.Close()

	if said, err := io.ReadAll(r); string(said) != "started\n" {
		t.Errorf("pandoc said %q (%v), and its parent %q", said, err, out)
	}
}

// The fuzzer writes the XML, since it could hardly change an archive without damaging it.
func FuzzWord(f *testing.F) {
	f.Add("<w:p>"+wordRun(`<w:rStyle w:val="a"/><w:position/>`, "b")+"</w:p>", `<w:style w:styleId="a"><w:basedOn w:val="a"/></w:style>`)
	f.Fuzz(func(t *testing.T, body, styles string) {
		if missed, err := documents.InspectWord(docx(body, "styles", styles)); !utf8.ValidString(fmt.Sprint(missed, err)) {
			t.Errorf("got %q and %q", missed, err)
		}
	})
}

// The refusal comes before pandoc runs, so this test does not need it.
func TestHiddenTextInWordIsRefused(t *testing.T) {
	const styles = `<w:style w:styleId="a"><w:rPr><w:vanish/></w:rPr></w:style><w:style w:styleId="b"><w:basedOn w:val="a"/></w:style>`

	for _, body := range []string{
		"<w:p>" + wordRun("<w:vanish/>", "Staff") + "</w:p>",
		"<w:p>" + wordRun(`<w:rStyle w:val="b"/>`, "Staff") + "</w:p>",
		`<w:p><w:pPr><w:pStyle w:val="a"/></w:pPr>` + wordRun("", "Staff") + "</w:p>",
		`<w:tbl><w:tblPr><w:tblStyle w:val="a"/></w:tblPr><w:tr><w:tc>` + wordParagraph("Staff") + "</w:tc></w:tr></w:tbl>",
	} {
		if _, err := documents.InspectWord(docx(body, "styles", styles)); !strings.Contains(fmt.Sprint(err), "hidden text") {
			t.Errorf("%s: got %v", body, err)
		}
	}
}

func TestWordTextInTheColourOfItsBackgroundIsReported(t *testing.T) {
	const (
		white  = `<w:color w:val="FFFFFF"/>`
		shaded = `<w:shd w:val="clear" w:fill="000000"/>`
		styles = `<w:style w:styleId="pale"><w:rPr>` + white + `</w:rPr></w:style><w:style w:styleId="note"><w:basedOn w:val="pale"/></w:style>` +
			`<w:style w:styleId="redacted"><w:rPr><w:highlight w:val="black"/></w:rPr></w:style>` +
			`<w:style w:styleId="label"><w:rPr>` + white + shaded + `</w:rPr></w:style>` +
			`<w:style w:styleId="banded"><w:tblStylePr><w:tcPr>` + shaded + `</w:tcPr></w:tblStylePr></w:style>`
	)

	run := func(properties string) string { return "<w:p>" + wordRun(properties, "4711") + "</w:p>" }
	cell := func(style, properties, content string) string {
		return `<w:tbl><w:tblPr><w:tblStyle w:val="` + style + `"/></w:tblPr><w:tr><w:tc><w:tcPr>` + properties + "</w:tcPr>" + content + "</w:tc></w:tr></w:tbl>"
	}

	for body, hidden := range map[string]bool{
		run(white):                                                                 true,
		run(`<w:highlight w:val="black"/>`):                                        true,
		run(`<w:color w:val="010101"/>` + shaded):                                  true,
		run(`<w:rStyle w:val="note"/>`):                                            true,
		cell("grid", "", run(white)):                                               true,
		run(`<w:highlight w:val="yellow"/>`):                                       false,
		run(`<w:color w:val="222222"/><w:highlight w:val="black"/>`):               true,
		run(`<w:color w:val="FFFF00"/><w:highlight w:val="yellow"/>`):              true,
		run(`<w:rStyle w:val="redacted"/>`):                                        true,
		run(`<w:rStyle w:val="note"/><w:color w:val="auto"/>`):                     false,
		cell("grid", `<w:shd w:fill="FFFFFF"/>`, run(`<w:rStyle w:val="label"/>`)): false,
		run(shaded):                      false,
		cell("grid", shaded, run(white)): false,
		cell("banded", "", run(white)):   false,
		"<w:p><w:pPr><w:rPr>" + white + "</w:rPr></w:pPr>" + wordRun("", "Hire") + "</w:p>": false,
	} {
		missed, err := documents.InspectWord(docx(body, "styles", styles))
		if err != nil || strings.Contains(missed, "colour of its background") != hidden {
			t.Errorf("%s: got %q and %v", body, missed, err)
		}
	}

	black := `<w:docDefaults><w:rPrDefault><w:rPr><w:color w:val="000000"/></w:rPr></w:rPrDefault></w:docDefaults>`
	if missed, err := documents.InspectWord(docx(run(shaded), "styles", black)); !strings.Contains(missed, "4711") {
		t.Errorf("black by default: got %q and %v", missed, err)
	}
}
