package documents

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/klippa-app/go-pdfium"
	"github.com/klippa-app/go-pdfium/enums"
	pdferrors "github.com/klippa-app/go-pdfium/errors"
	"github.com/klippa-app/go-pdfium/requests"
	"github.com/klippa-app/go-pdfium/webassembly"
	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"github.com/seat-tenure/tenure/plain"
)

// Limits of a PDF.
const (
	maxPDFPages  = 2000
	maxPDFMemory = 512 << 20
	maxPDFStream = maxPDFMemory / 2 // PDFium holds a stream twice while it unpacks it
	maxPDFTime   = 2 * time.Minute
)

// interpretFor is how long PDFium runs in an interpreter before it is compiled. Compiling takes about twice as long, and
// makes it fifteen times as fast. So a sync with a few short or scanned PDFs never waits for that.
var interpretFor = 3 * time.Second

var errTooSlow = fmt.Errorf("it was not read within %v; divide it into several documents", maxPDFTime)

// pdfReader takes the text out of PDFs with PDFium, which runs as WebAssembly: a document can reach no file and no host,
// and its memory and time are bounded. The zero value is ready. It is not safe for concurrent use.
type pdfReader struct {
	pool   pdfium.Pool   // nil until it is needed
	spent  time.Duration // on reading
	memory pdfMemory     // of the instance that is reading
}

func (p *pdfReader) close() {
	if p.pool != nil {
		_ = p.pool.Close() // it only frees memory
		p.pool = nil
	}
}

// pdfText is what a PDF says.
type pdfText struct {
	lines []line
	blank int            // pages without text
	xfa   bool           // it has a form that only Adobe's programs draw
	flaws map[flaw][]int // the pages that have each flaw, in order
}

// A flaw is a difference between what a person sees on a page and its text. It is a sentence with a place for the pages.
type flaw string

const tryOCR = "; if it is a scan, run it through OCR, such as ocrmypdf"

const (
	mostlyPicture   flaw = "a picture that was not read takes up much of %s; if it has text, run ocrmypdf --redo-ocr"
	unreadFigure    flaw = "a picture beside the text on %s was not read; if it has words that matter, put them into the text"
	struckText      flaw = "text with a line through it on %s was read as if it still applied; delete it, or save it as HTML"
	invisibleText   flaw = "invisible text on %s was read with the rest; check it, or export the document without it"
	layeredText     flaw = "text in a layer on %s was read, though the layer may be hidden; check it, or export the document without layers"
	unexamined      flaw = "it draws too much to check %s for scans and for struck-out or invisible text; check that, or divide the document"
	unknownGlyphs   flaw = "a font on %s does not say what its characters mean; export it with another font, or run ocrmypdf --force-ocr"
	doubtfulSpaces  flaw = "Arabic or Hebrew words with vowel signs on %s may have been split; check them, or save it as HTML"
	doubtfulDigits  flaw = "groups of digits in Arabic or Hebrew text on %s may have changed order; check them, or save it as HTML"
	unreadNotes     flaw = "comments, stamps or form fields on %s were not read; put what they say into the text"
	outlines        flaw = "a drawing or watermark on %s was not read; if it has words that matter, put them into the text"
	outOfOrder      flaw = "the boxes of text on %s may have been read in the wrong order; check it, or save it as HTML"
	emptyCells      flaw = "a table on %s has empty or merged cells, so its values lose their columns; fill each cell, or save it as HTML"
	lostRows        flaw = "text that stands side by side on %s was read column by column; if it is a table, it lost its rows, so save it as HTML"
	doubtfulColumns flaw = "text that stands side by side on %s was read row by row; if it is no table, export it in one column"
)

func (t *pdfText) note(f flaw, page int) {
	if !slices.Contains(t.flaws[f], page) {
		t.flaws[f] = append(t.flaws[f], page)
	}
}

func (t *pdfText) missed() (sentences []string) {
	if t.blank > 0 {
		sentences = append(sentences, "it has "+plain.Count(t.blank, "page")+" without text"+tryOCR)
	}
	if t.xfa {
		sentences = append(sentences, "its XFA form was not read; print it to a new PDF")
	}

	for _, f := range slices.Sorted(maps.Keys(t.flaws)) {
		pages := t.flaws[f]
		where := fmt.Sprint("page ", pages[0])
		if len(pages) > 1 {
			where += " and " + plain.Count(len(pages)-1, "later page")
		}
		sentences = append(sentences, fmt.Sprintf(string(f), where))
	}

	return sentences
}

func (p *pdfReader) reading(ctx context.Context, data []byte) (reading, error) {
	found, err := p.text(ctx, data)
	if err != nil {
		return reading{}, err
	}

	for _, page := range pagesWithEmptyCells(found.lines) {
		found.note(emptyCells, page)
	}

	return reading{text: markdownOf(found.lines), missed: found.missed()}, nil
}

func (p *pdfReader) text(ctx context.Context, data []byte) (pdfText, error) {
	if !bytes.Contains(data[:min(len(data), 1024)], []byte("%PDF-")) {
		return pdfText{}, errors.New("it is not a PDF; give it the extension of its format")
	}
	if hasStreamOver(maxPDFStream, data) {
		return pdfText{}, fmt.Errorf("a part of it unpacks to more than %d MiB; export it again", maxPDFStream>>20)
	}

	if p.spent < interpretFor {
		text, err := p.read(ctx, wazero.NewRuntimeConfigInterpreter(), data, interpretFor-p.spent)
		if p.spent >= interpretFor {
			p.close()
		}
		if !errors.Is(err, errTooSlow) {
			return text, err
		}
	}
	return p.read(ctx, wazero.NewRuntimeConfig(), data, maxPDFTime)
}

// read reads a PDF in an instance of its own. It starts the runtime unless one is there.
func (p *pdfReader) read(ctx context.Context, runtime wazero.RuntimeConfig, data []byte, limit time.Duration) (_ pdfText, err error) {
	if p.pool == nil {
		const wasmPage = 64 << 10
		runtime = runtime.WithCoreFeatures(api.CoreFeaturesV2 | experimental.CoreFeaturesExceptionHandling).
			WithMemoryLimitPages(maxPDFMemory / wasmPage).WithCloseOnContextDone(true)
		p.pool, err = webassembly.Init(webassembly.Config{
			Context:  experimental.WithMemoryAllocator(ctx, &p.memory),
			MaxTotal: 1, RuntimeConfig: runtime, Stdout: io.Discard, Stderr: io.Discard,
			FSConfig: wazero.NewFSConfig(), // by default it would have the whole disk
		})
		if err != nil {
			return pdfText{}, err
		}
	}

	if err := p.memory.reserve(); err != nil {
		return pdfText{}, fmt.Errorf("there is no memory to read it; give the command more: %w", err)
	}
	defer p.memory.release()

	instance, err := p.pool.GetInstanceWithContext(ctx)
	if err != nil {
		return pdfText{}, err
	}

	began, killed := time.Now(), make(chan struct{})
	defer func() { p.spent += time.Since(began) }()
	timer := time.AfterFunc(limit, func() {
		defer close(killed)
		_ = instance.Kill() // the call that is under way fails
	})
	text, err := linesOf(instance, data)
	if !timer.Stop() {
		<-killed
		return pdfText{}, errTooSlow
	}
	_ = instance.Close() // it is not used again
	switch {
	case errors.Is(err, pdferrors.ErrPassword):
		return pdfText{}, errors.New("it needs a password; save a copy without one")
	case errors.Is(err, pdferrors.ErrFormat):
		return pdfText{}, errors.New("it is damaged; export it again")
	case errors.Is(err, errTooMuchText), errors.Is(err, errTooManyPages):
		return pdfText{}, err
	case err != nil:
		return pdfText{}, fmt.Errorf("it is damaged, or needs more than %d MiB of memory; export it again", maxPDFMemory>>20)
	}
	return text, nil
}

var errTooManyPages = fmt.Errorf("it has more than %d pages; divide it into several documents", maxPDFPages)

func linesOf(instance pdfium.Pdfium, data []byte) (text pdfText, _ error) {
	opened, err := instance.OpenDocument(&requests.OpenDocument{File: &data})
	if err != nil {
		return text, err
	}
	count, err := instance.FPDF_GetPageCount(&requests.FPDF_GetPageCount{Document: opened.Document})
	if err != nil {
		return text, err
	}
	if count.PageCount > maxPDFPages {
		return text, errTooManyPages
	}

	form, err := instance.FPDF_GetFormType(&requests.FPDF_GetFormType{Document: opened.Document})
	if err != nil {
		return text, err
	}
	text.xfa = form.FormType == enums.FPDF_FORMTYPE_XFA_FULL // the other kind has ordinary pages and fields too
	text.flaws = map[flaw][]int{}

	room := maxText
	objects := maxPDFObjects
	for i := range count.PageCount {
		page := loadedPage{lib: instance, room: &room, objects: &objects}
		page.ref.ByIndex = &requests.PageByIndex{Document: opened.Document, Index: i}
		if err := text.addPage(page, i+1); err != nil {
			return text, err
		}
	}

	return text, nil
}

func (t *pdfText) addPage(page loadedPage, number int) error {
	pieces, err := page.pieces()
	if err != nil {
		return err
	}
	flaws, err := page.drawingFlaws(pieces)
	if err != nil {
		return err
	}
	unread, err := page.hasNotes()
	if err != nil {
		return err
	}

	rows := groupIntoRows(pieces)
	lines, doubtful := untangle(linesFrom(rows, number), maxProseColumns)
	t.lines = append(t.lines, lines...)
	if len(lines) == 0 {
		t.blank++
	}

	flaws[unreadNotes] = unread
	flaws[doubtfulColumns] = doubtful
	flaws[lostRows] = readsTableDownwards(lines)
	flaws[outOfOrder] = readsUpwards(lines)
	flaws[unknownGlyphs] = slices.ContainsFunc(rows, hasUnknownGlyphs)
	flaws[doubtfulSpaces] = matchesRightToLeft(lines, spaceBeforeVowel)
	flaws[doubtfulDigits] = matchesRightToLeft(lines, digitGroups)

	for f, found := range flaws {
		if found {
			t.note(f, number)
		}
	}

	return nil
}
