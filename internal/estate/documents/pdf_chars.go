package documents

import (
	"math"
	"slices"
	"unicode"
	"unicode/utf16"

	"github.com/klippa-app/go-pdfium"
	"github.com/klippa-app/go-pdfium/references"
	"github.com/klippa-app/go-pdfium/requests"
	"github.com/klippa-app/go-pdfium/structs"
)

// A loadedPage is a page of the document that PDFium has open.
type loadedPage struct {
	lib     pdfium.Pdfium
	ref     requests.Page
	room    *int // how many more characters the document may have
	objects *int // how many more of its objects may be examined
}

// pieces returns the page's text in the order in which it is drawn, and subtracts its characters from room.
func (p loadedPage) pieces() (_ []piece, doubtfulGap bool, _ error) {
	loaded, err := p.lib.FPDFText_LoadPage(&requests.FPDFText_LoadPage{Page: p.ref})
	if err != nil {
		return nil, false, err
	}
	defer p.lib.FPDFText_ClosePage(&requests.FPDFText_ClosePage{TextPage: loaded.TextPage})

	count, err := p.lib.FPDFText_CountChars(&requests.FPDFText_CountChars{TextPage: loaded.TextPage})
	if err != nil || count.Count <= 0 {
		return nil, false, err
	}
	*p.room -= count.Count
	if *p.room < 0 {
		return nil, false, errTooMuchText
	}

	c := pageChars{lib: p.lib, ref: loaded.TextPage, styles: map[span]style{}}
	if err := c.load(count.Count); err != nil {
		return nil, false, err
	}
	if err := c.loadBoxes(); err != nil {
		return nil, false, err
	}

	followsSpace, doubtfulGap, err := c.narrowSpaces()
	if err != nil {
		return nil, false, err
	}
	pieces, err := c.pieces(followsSpace)

	return pieces, doubtfulGap, err
}

// pageChars asks PDFium where the characters of a page stand. Each call costs microseconds, so it asks about the font
// only at a height that it has not met.
type pageChars struct {
	lib   pdfium.Pdfium
	ref   references.FPDF_TEXTPAGE
	chars []rune                  // by PDFium's index; the second half of a surrogate pair is noChar
	boxes []structs.FPDF_FS_RECTF // by the same index

	turns  int            // of the character that was measured last
	styles map[span]style // of the characters with those turns, by their bottom and top
}

const (
	noChar        = -1
	lineEndHyphen = '\ufffe' // PDFium puts it in place of a hyphen and the line break after it
)

func (c *pageChars) load(count int) error {
	all, err := c.lib.FPDFText_GetText(&requests.FPDFText_GetText{TextPage: c.ref, Count: count})
	if err != nil {
		return err
	}
	c.chars = []rune(all.Text)
	if len(c.chars) == count {
		return nil
	}

	// The text lacks some control characters and has joined surrogates, so its indexes are not PDFium's.
	c.chars = make([]rune, count)
	for i := range c.chars {
		char, err := c.lib.FPDFText_GetUnicode(&requests.FPDFText_GetUnicode{TextPage: c.ref, Index: i})
		if err != nil {
			return err
		}

		c.chars[i] = rune(char.Unicode)
		if char.Unicode == 2 { // as this function spells it
			c.chars[i] = lineEndHyphen
		}
		if pair := utf16.DecodeRune(c.chars[max(i-1, 0)], c.chars[i]); pair != unicode.ReplacementChar {
			c.chars[i-1] = pair
			c.chars[i] = noChar
		}
	}

	return nil
}

func (c *pageChars) loadBoxes() error {
	c.boxes = make([]structs.FPDF_FS_RECTF, len(c.chars))
	for i, char := range c.chars {
		if char == noChar || unicode.IsSpace(char) {
			continue
		}

		loose, err := c.lib.FPDFText_GetLooseCharBox(&requests.FPDFText_GetLooseCharBox{TextPage: c.ref, Index: i})
		if err != nil {
			return err
		}
		c.boxes[i] = loose.Rect
	}

	return nil
}

func (c *pageChars) pieces(followsSpace map[int]bool) (pieces []piece, _ error) {
	before := afterBreak
	word := 0

	for i := 0; i < len(c.chars); i++ {
		switch char := c.chars[i]; {
		case char == noChar:
		case char == '\n':
			before = afterBreak
		case unicode.IsSpace(char):
			before = max(before, afterSpace)
		default:
			first := i
			i = c.endOfRun(first, followsSpace)

			if followsSpace[first] {
				before = max(before, afterSpace)
			}
			if before != afterText {
				word++
			}

			run, err := c.run(first, i, word)
			if err != nil {
				return nil, err
			}
			run[0].follows = before
			pieces = append(pieces, run...)

			before = afterText
			if char == lineEndHyphen {
				before = afterHyphen
			}
		}
	}

	return pieces, nil
}

// run returns the characters from first to last as one piece, or as several if its ends differ in style.
func (c *pageChars) run(first, last, word int) ([]piece, error) {
	p, err := c.measure(first)
	if err != nil {
		return nil, err
	}
	end := p
	if last > first {
		if end, err = c.measure(last); err != nil {
			return nil, err
		}
	}

	if last > first && end.style != p.style {
		middle := (first + last) / 2
		head, err := c.run(first, middle, word)
		if err != nil {
			return nil, err
		}
		tail, err := c.run(middle+1, last, word)

		return slices.Concat(head, tail), err
	}

	mapping, err := c.lib.FPDFText_HasUnicodeMapError(&requests.FPDFText_HasUnicodeMapError{TextPage: c.ref, Index: first})
	if err != nil {
		return nil, err
	}
	char := c.chars[first]
	p.unknown = mapping.HasUnicodeMapError || char == unicode.ReplacementChar || unicode.In(char, unicode.Co, unicode.Cs) // Cs is half of a pair

	p.span = p.union(end.span)
	p.word = word
	p.text = string(c.chars[first : last+1])
	if char == lineEndHyphen {
		return c.hyphen(p, first)
	}

	return []piece{p}, nil
}

// hyphen tells a hyphen from a glyph that the font lacks, which PDFium marks in the same way.
func (c *pageChars) hyphen(p piece, index int) ([]piece, error) {
	answer, err := c.lib.FPDFText_IsHyphen(&requests.FPDFText_IsHyphen{TextPage: c.ref, Index: index})
	if err != nil {
		return nil, err
	}

	p.text = "-"
	p.unknown = !answer.IsHyphen
	if p.unknown {
		p.text = string(unicode.ReplacementChar)
	}

	return []piece{p}, nil
}

// measure returns the place and style of a character.
func (c *pageChars) measure(index int) (piece, error) {
	bounds := boxOf(c.boxes[index])
	upright := bounds.turned(c.turns)
	if known, ok := c.styles[upright.y]; ok && !isRightToLeft(c.chars[index]) {
		return piece{span: upright.x, style: known, origin: upright.x.from}, nil
	}

	matrix, err := c.lib.FPDFText_GetMatrix(&requests.FPDFText_GetMatrix{TextPage: c.ref, Index: index})
	if err != nil {
		return piece{}, err
	}
	font, err := c.lib.FPDFText_GetFontSize(&requests.FPDFText_GetFontSize{TextPage: c.ref, Index: index})
	if err != nil {
		return piece{}, err
	}
	at, err := c.lib.FPDFText_GetCharOrigin(&requests.FPDFText_GetCharOrigin{TextPage: c.ref, Index: index})
	if err != nil {
		return piece{}, err
	}

	turns, size := turnsAndSize(matrix.Matrix, font.FontSize)
	upright = bounds.turned(turns)
	origin := box{span{at.X, at.X}, span{at.Y, at.Y}}.turned(turns)
	if upright.y.length() > 4*size { // a Type 3 font can have a scale of its own
		size = upright.y.length()
	}

	if upright.x.gapTo(origin.x) < size { // a glyph with an ActualText has only the box of its ink
		upright.x = upright.x.union(origin.x)
	}

	if turns != c.turns {
		c.turns = turns
		clear(c.styles)
	}
	found := style{turns: turns, size: size, baseline: origin.y.from, slanted: isSlanted(matrix.Matrix)}
	c.styles[upright.y] = found

	return piece{span: upright.x, style: found, origin: origin.x.from}, nil
}

// turnsAndSize returns the nearest quarter turn of a font that is drawn with a matrix, and its size on the page.
func turnsAndSize(m structs.FPDF_FS_MATRIX, fontSize float64) (turns int, size float64) {
	right := float64(m.A) * fontSize
	up := float64(m.B) * fontSize

	switch {
	case up > math.Abs(right):
		return 1, math.Abs(float64(m.C) * fontSize)
	case -up > math.Abs(right):
		return 3, math.Abs(float64(m.C) * fontSize)
	case right < 0:
		return 2, math.Abs(float64(m.D) * fontSize)
	default:
		return 0, math.Abs(float64(m.D) * fontSize)
	}
}

func isSlanted(m structs.FPDF_FS_MATRIX) bool {
	right, up := math.Abs(float64(m.A)), math.Abs(float64(m.B))

	return min(right, up) > 0.1*max(right, up)
}

func boxOf(r structs.FPDF_FS_RECTF) box {
	return box{
		x: span{float64(min(r.Left, r.Right)), float64(max(r.Left, r.Right))},
		y: span{float64(min(r.Bottom, r.Top)), float64(max(r.Bottom, r.Top))},
	}
}
