package documents

import (
	"fmt"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/internal/lib/display"
)

// pdfText is what a PDF says.
type pdfText struct {
	lines []line
	blank int            // pages without text
	xfa   bool           // it has a form that only Adobe's programs draw
	flaws map[flaw][]int // the pages that have each flaw
	views []view         // of the pages that have yet to be rendered
}

// A flaw is a difference between what a person sees on a page and its text. It is a sentence with a place for the pages.
type flaw string

const tryOCR = "; if it is a scan, run it through OCR, such as ocrmypdf"

const (
	mostlyPicture    flaw = "a picture that was not read takes up much of %s; if it has text, run ocrmypdf --redo-ocr"
	unreadFigure     flaw = "a picture beside the text on %s" // which gets only a note
	struckText       flaw = "text with a line through it on %s was read as if it still applied; delete it, or save it as HTML"
	invisibleText    flaw = "invisible text on %s was read with the rest; check it, or export the document without it"
	coveredText      flaw = "hidden text on %s was read with the rest; look for text that is covered, cut off, tiny, in its background's colour or in a font that is not embedded"
	overprint        flaw = "text on %s that lies under other text was read with it; check it, or export the document without it"
	layeredText      flaw = "text in a layer on %s was read, though the layer may be hidden; check it, or export the document without layers"
	unexamined       flaw = "it draws too much, or too slowly, to check %s for scans and for struck-out or hidden text; check that, or divide the document"
	unknownGlyphs    flaw = "a font on %s does not say what its characters mean; export it with another font, or run ocrmypdf --force-ocr"
	doubtfulSpaces   flaw = "Arabic or Hebrew words with vowel signs on %s may have been split; check them, or save it as HTML"
	joinedCharacters flaw = "characters that stand apart on %s were read as one word or number; check them, or save it as HTML"
	doubtfulDigits   flaw = "groups of digits in Arabic or Hebrew text on %s may have changed order; check them, or save it as HTML"
	unreadNotes      flaw = "comments, stamps or form fields on %s were not read; put what they say into the text"
	outlines         flaw = "a drawing or watermark on %s was not read; if it has words that matter, put them into the text"
	outOfOrder       flaw = "the boxes of text on %s may have been read in the wrong order; check it, or save it as HTML"
	emptyCells       flaw = "a table on %s has empty or merged cells, so its values lose their columns; fill each cell, or save it as HTML"
	lostRows         flaw = "text that stands side by side on %s was read column by column; if it is a table, it lost its rows, so save it as HTML"
	doubtfulColumns  flaw = "text that stands side by side on %s was read row by row; if it is no table, export it in one column"
)

func (t *pdfText) note(f flaw, page int) {
	if !slices.Contains(t.flaws[f], page) {
		t.flaws[f] = append(t.flaws[f], page)
	}
}

func (t *pdfText) noteAll(flaws map[flaw]bool, page int) {
	for f, found := range flaws {
		if found {
			t.note(f, page)
		}
	}
}

func (t *pdfText) missed() (sentences []string) {
	if t.blank > 0 {
		sentences = append(sentences, "it has "+display.Count(t.blank, "page")+" without text"+tryOCR)
	}
	if t.xfa {
		sentences = append(sentences, "its XFA form was not read; print it to a new PDF")
	}

	for _, f := range slices.Sorted(maps.Keys(t.flaws)) {
		if f == unreadFigure {
			continue
		}

		pages := t.flaws[f]
		where := fmt.Sprint("page ", slices.Min(pages))
		if len(pages) > 1 {
			where += " and " + display.Count(len(pages)-1, "later page")
		}
		sentences = append(sentences, fmt.Sprintf(string(f), where))
	}

	return sentences
}

func (t *pdfText) notes() []NoteKind {
	if len(t.flaws[unreadFigure]) == 0 {
		return nil
	}

	return []NoteKind{Pictures}
}

func (t *pdfText) addPage(page loadedPage, number int) error {
	pieces, doubtfulGap, err := page.pieces()
	if err != nil {
		return err
	}
	if err := t.addDrawing(page, number, pieces); err != nil {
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

	t.noteAll(map[flaw]bool{
		joinedCharacters: doubtfulGap,
		emptyCells:       hasEmptyCellInTightTable(lines),
		unreadNotes:      unread,
		doubtfulColumns:  doubtful,
		lostRows:         readsTableDownwards(lines),
		outOfOrder:       readsUpwards(lines),
		unknownGlyphs:    slices.ContainsFunc(rows, hasUnknownGlyphs),
		doubtfulSpaces:   matchesRightToLeft(lines, spaceBeforeVowel),
		doubtfulDigits:   matchesRightToLeft(lines, digitGroups),
	}, number)

	return nil
}

func (t *pdfText) addDrawing(page loadedPage, number int, pieces []piece) error {
	if len(pieces) == 0 { // a page without text has its own report
		return nil
	}

	d, err := page.drawing()
	if err != nil {
		return err
	}

	flaws, background := d.flaws(pieces)
	overprinted, sure := hasOverprint(pieces)
	flaws[overprint] = overprinted
	flaws[unexamined] = flaws[unexamined] || !sure

	t.noteAll(flaws, number)
	if !flaws[unexamined] {
		t.views = append(t.views, newView(page, number, &d, pieces, background))
	}

	return nil
}
