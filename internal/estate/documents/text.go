package documents

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/charsets"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// Limits of a document, in bytes.
const (
	maxFile = 32 << 20
	maxText = 4 << 20
)

var (
	errTooMuchText = fmt.Errorf("it has more than %d MiB of text; divide it into several documents", maxText>>20)
	errNotText     = errors.New("it is not text, or not valid in its encoding; save it as UTF-8, or give it the extension of its format")
)

type format int

const (
	unknownFormat format = iota
	plainFormat
	markdownFormat
	htmlFormat
	pdfFormat
	wordFormat
)

var formats = map[string]format{
	".md": markdownFormat, ".markdown": markdownFormat, ".mdx": markdownFormat, ".txt": plainFormat, ".text": plainFormat,
	".html": htmlFormat, ".htm": htmlFormat, ".xhtml": htmlFormat, ".pdf": pdfFormat, ".docx": wordFormat,
}

func formatOf(name string) format { return formats[strings.ToLower(path.Ext(name))] }

// isSlow reports whether a sync should avoid reading such a document again.
func (f format) isSlow() bool { return f == pdfFormat || f == wordFormat }

// A reading is what was taken from a document, and what the checks of its format have found.
type reading struct {
	text     string   // Markdown
	missed   []string // each a sentence about the document, such as "it has 2 pages without text"
	notes    []NoteKind
	draft    bool // it is not published, and has no text
	tables   tableWriter
	findings map[string]*finding // by problem
	effort   effort              // for its styles
}

// maxExamples is how many different examples of one problem are counted.
const maxExamples = 100

// A finding is a problem's place in reading.missed, and its examples.
type finding struct {
	index    int
	examples []string
}

// miss notes a problem once, with its first example and the number of others, so that a harmless first one hides none.
// Advice follows the problem after a semicolon.
func (r *reading) miss(sentence, example string) {
	problem, _, _ := strings.Cut(sentence, ";")
	f := r.findings[problem]
	if f == nil {
		if r.findings == nil {
			r.findings = map[string]*finding{}
		}

		f = &finding{index: len(r.missed)}
		r.findings[problem] = f
		r.missed = append(r.missed, sentence)
	}

	if example == "" || len(f.examples) > maxExamples || slices.Contains(f.examples, excerpt(example)) {
		return
	}

	f.examples = append(f.examples, excerpt(example))
	quoted := f.examples[0]
	if others := len(f.examples) - 1; others == maxExamples {
		quoted += " and many more"
	} else if others > 0 {
		quoted += fmt.Sprintf(" and %d more", others)
	}
	r.missed[f.index] = problem + " (" + quoted + ")" + sentence[len(problem):]
}

func excerpt(text string) string {
	const size = 60

	return `"` + strings.Join(strings.Fields(shorten.Bytes(strings.TrimSpace(text), size, shorten.Ellipsis)), " ") + `"`
}

// textOf returns what a document says.
func textOf(ctx context.Context, pdfs *pdfReader, name string, data []byte) (r reading, err error) {
	switch f := formatOf(name); {
	case strings.Contains("/"+name, "/_drafts/"):
		r.draft = true
	case f == pdfFormat:
		r, err = pdfs.reading(ctx, data)
	case f == wordFormat:
		err = r.readWord(ctx, data)
	case f != htmlFormat && len(data) > 2*maxText: // even as UTF-16
		err = errTooMuchText
	default:
		err = r.readText(name, data)
	}
	if err == nil && len(r.text) > maxText {
		err = errTooMuchText
	}

	r.text = clean(r.text)
	if formatOf(name) != pdfFormat { // which has its own check for that
		r.reportOnlyPictures()
	}

	return r, err
}

// readText reads the formats that are written in an editor.
func (r *reading) readText(name string, data []byte) error {
	f := formatOf(name)
	extension := strings.ToLower(path.Ext(name))

	label := ""
	if f == htmlFormat {
		label = charsets.OfHTML(data)
	}

	source, err := decode(data, label)
	page := withoutPreamble(source)

	switch {
	case err != nil:
		return err
	case isDraft(name, page):
		r.draft = true
	case f == htmlFormat:
		return r.readHTML(page, extension == ".xhtml")
	case len(source) > maxText:
		return errTooMuchText
	case f == markdownFormat:
		r.readMarkdown(page, extension == ".mdx")
	default:
		r.text = source
	}

	return nil
}

// decode returns the text of a file that declares the encoding label, or none.
func decode(data []byte, label string) (string, error) {
	text, err := charsets.Decode(data, label)
	if err != nil || strings.Contains(strings.TrimRight(text, "\x00"), "\x00") || strings.HasPrefix(text, "%PDF-") {
		return "", errNotText
	}

	return clean(text), nil
}

var lineBreaks = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\f", "\n\n")

func clean(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, lineBreaks.Replace(text))
}
