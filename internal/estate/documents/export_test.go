package documents

import (
	"context"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/html"
)

const MaxPage = maxPage

var (
	PagePath = pagePath
	Split    = split
)

// TextOf returns the text of a document that is no PDF, and what was missed.
func TextOf(name, data string) (text, missed string, _ error) {
	r, err := textOf(context.Background(), nil, name, []byte(data))

	return r.text, strings.Join(r.missed, "\n"), err
}

// InspectWord does what comes before pandoc.
func InspectWord(data string) (missed string, _ error) {
	var r reading
	err := r.inspectWord([]byte(data))

	return strings.Join(r.missed, "\n"), err
}

// NotesOf returns the notes on a document that is no PDF, and what was missed.
func NotesOf(name, data string) (_ []NoteKind, missed string, _ error) {
	r, err := textOf(context.Background(), nil, name, []byte(data))

	return r.notes, strings.Join(r.missed, "\n"), err
}

// StruckOut says which elements a page's styles strike out.
func StruckOut(page *html.Node) func(*html.Node) bool {
	styles := cascadeOf(page, &reading{})

	return func(n *html.Node) bool { return styles.has(n, struckOut) }
}

func HTMLText(data []byte) (string, error) {
	text, _, err := TextOf("a.html", string(data))

	return text, err
}

// InterpretFor must be called before the tests run in parallel.
func InterpretFor(t *testing.T, d time.Duration) {
	before := interpretFor
	interpretFor = d
	t.Cleanup(func() { interpretFor = before })
}

// RenderUpTo must be called before the tests run in parallel.
func RenderUpTo(t *testing.T, pixels int) {
	before := maxPixels
	maxPixels = pixels
	t.Cleanup(func() { maxPixels = before })
}
