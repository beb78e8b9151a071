package documents

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/klippa-app/go-pdfium"
	"github.com/klippa-app/go-pdfium/enums"
	pdferrors "github.com/klippa-app/go-pdfium/errors"
	"github.com/klippa-app/go-pdfium/requests"
	"github.com/klippa-app/go-pdfium/webassembly"
	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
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

func (p *pdfReader) reading(ctx context.Context, data []byte) (reading, error) {
	found, err := p.text(ctx, data)
	if err != nil {
		return reading{}, err
	}

	for _, page := range pagesWithEmptyCells(found.lines) {
		found.note(emptyCells, page)
	}
	for _, v := range found.views {
		found.note(unexamined, v.number)
	}

	return reading{text: markdownOf(found.lines), missed: found.missed(), notes: found.notes()}, nil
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
		if p.spent < interpretFor {
			return text, err
		}

		p.close()
		if !errors.Is(err, errTooSlow) && len(text.views) == 0 {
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

	began := time.Now()
	defer func() { p.spent += time.Since(began) }()

	text, err := readWithin(limit, instance, data)
	switch {
	case errors.Is(err, pdferrors.ErrPassword):
		return pdfText{}, errors.New("it needs a password; save a copy without one")
	case errors.Is(err, pdferrors.ErrFormat):
		return pdfText{}, errors.New("it is damaged; export it again")
	case errors.Is(err, errTooSlow), errors.Is(err, errTooMuchText), errors.Is(err, errTooManyPages):
		return pdfText{}, err
	case err != nil:
		return pdfText{}, fmt.Errorf("it is damaged, or needs more than %d MiB of memory; export it again", maxPDFMemory>>20)
	}
	return text, nil
}

// readWithin renders the pages only when it has all their text. So a document is never lost because it takes too long or
// too much memory to render: the pages that are left stay in its views. It ends the instance.
func readWithin(limit time.Duration, instance pdfium.Pdfium, data []byte) (pdfText, error) {
	killed := make(chan struct{})
	timer := time.AfterFunc(limit, func() {
		defer close(killed)
		_ = instance.Kill() // the call that is under way fails
	})

	text, err := linesOf(instance, data)
	if err == nil {
		text.compareViews()
	}

	if timer.Stop() {
		_ = instance.Close() // it is not used again

		return text, err
	}

	<-killed
	if err != nil {
		return pdfText{}, errTooSlow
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
