package documents

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	maxWordXML        = 4 << 20 // bytes, unpacked; pandoc needs about a hundred times as much memory
	maxWordParagraphs = 15_000  // with those in cells
	maxWordNesting    = 200
)

var errNotWord = errors.New("it is not a Word file, is damaged or needs a password; save it again as .docx")

// beyondPandoc has the elements of a Word file that pandoc, in some version, drops or misplaces without a word.
var beyondPandoc = map[string]string{
	"txbxContent": "a text box", "chart": "a chart", "relIds": "a diagram", "OLEObject": "an embedded object", "altChunk": "an embedded document",
	"checkBox": "a check box", "ddList": "a field of a form", "gridBefore": "a table with an indented row", "hMerge": "a merged cell",
	"dstrike": "a double strikethrough", "fldSimple": "a field", "position": "raised or lowered text", "cr": "an old kind of line break",
	"sym": "a character of a symbol font", "customXml": "text in custom XML", "ruby": "a phonetic guide", "ptab": "an alignment tab",
	"dir": "text with a direction of its own", "bdo": "text with a direction of its own",
}

const lostNumbers = "automatic numbers such as 3.2 may be missing or shortened; sync it as a PDF instead"

// plainLabel matches the labels of lists that pandoc keeps, such as "%1." or a bullet. It loses "%1.%2" and "Article %1".
var plainLabel = lazy.Regexp(`^(\(?%\d[.)]?|[^%]*)$`)

// A wordInspector finds where pandoc's text would differ from what Word shows.
type wordInspector struct {
	*reading
	paragraphs int
	label      string // the words so far of a paragraph in a header or footer
	traits     map[styleTrait]bool
	bases      map[string]string
	usedStyles map[string]string    // with some text that has each
	paints     map[string]wordPaint // of styles
	usedPaints map[paintStack]string
}

// A styleTrait is something that a style does to its text.
type styleTrait struct {
	style string
	trait
}

type trait int

const (
	hidesText trait = iota
	strikesText
	makesHeading
	numbersText // in at least one paragraph
)

// inspectWord reports what pandoc will miss. It refuses a file that is too large, or whose hidden text pandoc would publish.
func (r *reading) inspectWord(data []byte) error {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return errNotWord
	}

	w := wordInspector{
		reading: r, traits: map[styleTrait]bool{}, bases: map[string]string{}, usedStyles: map[string]string{},
		paints: map[string]wordPaint{}, usedPaints: map[paintStack]string{},
	}
	w.traits[styleTrait{directlyHidden, hidesText}] = true

	room := uint64(maxWordXML)
	for _, file := range archive.File {
		if path.Dir(file.Name) != "word" || path.Ext(file.Name) != ".xml" || strings.HasPrefix(file.Name, "word/comments") {
			continue
		}
		if file.UncompressedSize64 > room { // package zip reads no more than that
			return fmt.Errorf("its text and formatting take more than %d MiB; divide it into several documents", maxWordXML>>20)
		}

		room -= file.UncompressedSize64
		if err := w.inspectPart(file); err != nil {
			return errNotWord
		}
	}

	if w.paragraphs > maxWordParagraphs {
		return fmt.Errorf("it has more than %d paragraphs and cells; divide it into several documents", maxWordParagraphs)
	}

	w.inspectPaints()

	return w.inspectStyles()
}

func (w *wordInspector) inspectStyles() error {
	for _, style := range slices.Sorted(maps.Keys(w.usedStyles)) {
		text := w.usedStyles[style]
		if w.has(style, hidesText) {
			return fmt.Errorf("it has hidden text, which the agent would read (%s); remove it with Word's Inspect Document", excerpt(text))
		}
		if w.has(style, strikesText) {
			w.miss("text that a style strikes out may be read as if it still applied; delete it", text)
		}
		if w.has(style, makesHeading) && w.has(style, numbersText) {
			w.miss(lostNumbers, "")
		}
	}

	return nil
}

func (w *wordInspector) has(style string, t trait) bool {
	for base := range w.lineage(style) {
		if w.traits[styleTrait{base, t}] {
			return true
		}
	}

	return false
}

// lineage returns a style and those that it is based on, which may form a circle.
func (w *wordInspector) lineage(style string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := 0; i < maxWordNesting && style != "" && yield(style); i++ {
			style = w.bases[style]
		}
	}
}

// directlyHidden stands for the style of a run that is hidden by itself. No style has this name.
const directlyHidden = "\x00"

// A wordElement is an element that is open.
type wordElement struct {
	name, styleID string
	style         string // of a table, a paragraph or a run
	paint         wordPaint
}

func (w *wordInspector) inspectPart(file *zip.File) error {
	part, err := file.Open()
	if err != nil {
		return err
	}
	defer part.Close()

	var open []wordElement
	for decoder := xml.NewDecoder(part); len(open) <= maxWordNesting; {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}

		switch t := token.(type) {
		case xml.StartElement:
			w.inspectElement(open, t)
			w.inspectColour(open, t)
			open = append(open, wordElement{name: t.Name.Local, styleID: xmlAttribute(t, "styleId")})
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.CharData:
			if len(open) > 0 {
				w.inspectText(open, strings.TrimSpace(string(t)))
			}
		}
	}

	return errNotWord
}

func (w *wordInspector) inspectElement(open []wordElement, e xml.StartElement) {
	value := xmlAttribute(e, "val")
	if len(open) < 2 || slices.Contains([]string{"0", "false", "off"}, value) {
		return
	}

	owner := &open[len(open)-2] // properties lie within an element of their own
	switch name := e.Name.Local; {
	case name == "vanish" && owner.name == "style":
		w.traits[styleTrait{owner.styleID, hidesText}] = true
	case (name == "strike" || name == "dstrike") && owner.name == "style":
		w.traits[styleTrait{owner.styleID, strikesText}] = true
	case name == "name" && strings.HasPrefix(strings.ToLower(value), "heading "):
		w.traits[styleTrait{open[len(open)-1].styleID, makesHeading}] = true
	case name == "numId" && len(open) > 2:
		numbered := open[len(open)-3] // a style or a paragraph
		w.traits[styleTrait{cmp.Or(numbered.styleID, numbered.style), numbersText}] = true
	case name == "p":
		w.paragraphs++
		w.label = ""
	case name == "basedOn":
		w.bases[open[len(open)-1].styleID] = value
	case (name == "del" || name == "hidden") && open[len(open)-1].name == "trPr":
		w.miss("a table's row that is deleted or hidden may have been read; accept all changes, or remove the row", "")
	case name == "vanish":
		owner.style = directlyHidden
	case (name == "rStyle" || name == "pStyle" || name == "tblStyle") && owner.style == "":
		owner.style = value
	case name == "lvlText" && !plainLabel.MatchString(value):
		w.miss(lostNumbers, "")
	case name == "textpath" && xmlAttribute(e, "string") != "":
		w.miss("a watermark or WordArt was left out", xmlAttribute(e, "string"))
	case beyondPandoc[name] != "" && slices.Contains([]string{"document", "footnotes", "endnotes"}, open[0].name):
		w.miss("it has "+beyondPandoc[name]+", which may be missing or misread; sync it as a PDF instead", "")
	}
}

func (w *wordInspector) inspectText(open []wordElement, text string) {
	switch name := open[len(open)-1].name; {
	case name == "instrText" && strings.HasPrefix(text, "SEQ Table"): // pandoc gives the caption to the next table, or drops it
		w.miss("it has a table's caption, which may be missing or misplaced; sync it as a PDF instead", "")
	case name != "t" || text == "":
	case open[0].name == "hdr" || open[0].name == "ftr":
		w.inspectLabel(text)
	default:
		w.notePaint(open, text)
		for _, e := range open {
			if e.style != "" {
				w.usedStyles[e.style] = text
			}
		}
	}
}

// inspectLabel reports a header or footer that is more than a page's number. Word divides text into runs wherever it was edited.
func (w *wordInspector) inspectLabel(run string) {
	const (
		pageLabel = 8  // bytes, as in "Page 12"
		pageWords = 14 // bytes, as in "Seite 1 von 2" without its numbers
	)

	if len(run) > pageLabel || strings.ContainsFunc(run, unicode.IsLetter) {
		w.label += run + " "
	}
	if len(run) > pageLabel || len(w.label) > pageWords {
		w.miss("its headers and footers were left out", w.label)
		w.label = ""
	}
}

func xmlAttribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}

	return ""
}
