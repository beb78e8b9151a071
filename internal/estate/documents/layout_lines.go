package documents

import (
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A span is a stretch along one axis of a page, in points.
type span struct{ from, to float64 }

func (s span) length() float64      { return s.to - s.from }
func (s span) mirrored() span       { return span{-s.to, -s.from} }
func (s span) union(o span) span    { return span{min(s.from, o.from), max(s.to, o.to)} }
func (s span) gapTo(o span) float64 { return max(o.from-s.to, s.from-o.to) }
func (s span) overlaps(o span) bool { return s.gapTo(o) < 0 }

type box struct{ x, y span }

func (b box) area() float64 { return b.x.length() * b.y.length() }

func (b box) union(o box) box { return box{b.x.union(o.x), b.y.union(o.y)} }

// within returns the part of a box that lies in another. Its lengths are negative if there is none.
func (b box) within(o box) box {
	return box{span{max(b.x.from, o.x.from), min(b.x.to, o.x.to)}, span{max(b.y.from, o.y.from), min(b.y.to, o.y.to)}}
}

// turned returns where a box is after the page has been turned clockwise by some quarters.
func (b box) turned(quarters int) box {
	for range quarters {
		b = box{x: b.y, y: b.x.mirrored()}
	}

	return b
}

// A piece is a word of a PDF, or a part of one, in one style. It is measured with the page turned so that it is upright.
type piece struct {
	span
	style
	text    string  // never empty
	origin  float64 // where its glyph was drawn; the letters of a ligature share it
	word    int     // the same for pieces between which PDFium saw no space
	follows separator
	unknown bool // its font does not say which characters it shows
}

type style struct {
	turns          int // quarters, anticlockwise
	size, baseline float64
	slanted        bool // it is turned further, so the boxes of its letters overlap
}

// A separator is what stands before a piece.
type separator uint8

const (
	afterText separator = iota
	afterSpace
	afterHyphen // at what PDFium takes for the end of a line
	afterBreak
)

// Lengths, as multiples of the font's size.
const (
	wordGap  = 0.18
	cellGap  = 0.9
	sameLine = 0.65 // between baselines
	nextLine = 1.1  // between baselines; the characters of vertical text are closer
	centSize = 0.8  // digits that are smaller than this are no part of the number before them
	minRise  = 0.15
	markSize = 0.95 // raised text is smaller than this
)

const softHyphen = "\u00ad"

func firstRune(text string) rune {
	r, _ := utf8.DecodeRuneInString(text)

	return r
}

func beginsWord(text string) bool { return unicode.In(firstRune(text), unicode.L, unicode.N) }

// groupIntoRows groups pieces into lines. It follows PDFium, except where that breaks a line at raised or turned text.
func groupIntoRows(pieces []piece) (rows [][]piece) {
	for i, p := range pieces {
		if i == 0 || beginsRow(rows[len(rows)-1], p) {
			rows = append(rows, []piece{p})

			continue
		}

		if p.follows >= afterHyphen {
			p.follows = separatorByGap(pieces[i-1], p)
			if p.from < pieces[i-1].to-p.size/2 { // it stands over or under the other
				p.follows = afterSpace
			}
		}
		rows[len(rows)-1] = append(rows[len(rows)-1], p)
	}

	return rows
}

func beginsRow(row []piece, p piece) bool {
	last := row[len(row)-1]
	size := max(last.size, p.size)
	shift := math.Abs(last.baseline - p.baseline)

	switch {
	case p.follows == afterText: // PDFium can take a column of short cells for one vertical word
		return p.turns == last.turns && shift > nextLine*size
	case p.turns != last.turns:
		return true
	case p.follows == afterSpace || min(last.size, p.size) < markSize*size: // one may be the other's footnote mark
		return shift > sameLine*size && !p.isLevelWith(row[0])
	default:
		return !p.isLevelWith(last) && !p.isLevelWith(row[0])
	}
}

func (p piece) isLevelWith(o piece) bool { return areLevel(p.baseline, o.baseline, p.size) }

func areLevel(baseline, other, size float64) bool { return math.Abs(baseline-other) <= minRise*size }

func separatorByGap(a, b piece) separator {
	if a.gapTo(b.span) > wordGap*max(a.size, b.size) {
		return afterSpace
	}

	return afterText
}

// hasUnknownGlyphs overlooks a single sign before a row's text, since bullets often come from a font of symbols.
func hasUnknownGlyphs(row []piece) bool {
	if len(row) > 1 && utf8.RuneCountInString(row[0].text) == 1 && row[1].follows == afterSpace {
		row = row[1:]
	}

	return slices.ContainsFunc(row, func(p piece) bool { return p.unknown })
}

// mainStyle returns the style of most of a row's text.
func mainStyle(row []piece) style {
	amounts := map[style]int{}
	most := row[0].style
	for _, p := range row {
		amounts[p.style] += len(p.text)
		if amounts[p.style] > amounts[most] {
			most = p.style
		}
	}

	return most
}

// linesFrom spells out the rows of a page.
func linesFrom(rows [][]piece, page int) (lines []line) {
	fromRight := mostlyRightToLeft(rows...)

	for _, row := range rows {
		most := mainStyle(row)
		if fromRight || slices.ContainsFunc(row, piece.rightToLeft) {
			row = visualOrder(row)
		}

		cells := divideIntoCells(row, fromRight)
		if fromRight {
			slices.Reverse(cells)
			for i := range cells {
				cells[i].mirror()
			}
		}
		lines = append(lines, line{cells: cells, baseline: most.baseline, size: most.size, page: page})
	}

	return lines
}

// divideIntoCells divides a row at its wide gaps.
func divideIntoCells(row []piece, fromRight bool) (cells []cell) {
	for len(row) > 0 {
		c := cell{span: row[0].span}
		n := 1
		for n < len(row) && (row[n].follows == afterText || c.gapTo(row[n].span) < cellGap*row[n].size) {
			c.span = c.union(row[n].span)
			n++
		}

		c.terms = termsOf(row[:n])
		if slices.ContainsFunc(row[:n], piece.rightToLeft) {
			c.text = orientBrackets(spell(readingOrder(row[:n], fromRight)))
		} else {
			c.text = spell(row[:n])
		}
		cells = append(cells, c)
		row = row[n:]
	}

	return cells
}

// spell joins pieces, with ^ before raised text, so that 5 with the footnote mark 1 does not become 51.
func spell(pieces []piece) string {
	var b strings.Builder
	base := pieces[min(1, len(pieces)-1)] // a footnote begins with its mark
	wasRaised := false

	for i, p := range pieces {
		raised := p.isRaisedAbove(base)
		endsRaised := wasRaised && !raised && beginsWord(p.text)
		isCents := i > 0 && !raised && p.isCentsOf(pieces[i-1])
		if i > 0 && p.follows != afterText || isCents || endsRaised {
			b.WriteByte(' ')
		}
		if raised && !wasRaised {
			b.WriteByte('^')
		}
		if p.text == softHyphen && p.hasRoomAfter(pieces[:i]) { // some fonts give every hyphen this name, even that in 2-4
			p.text = "-"
		}
		b.WriteString(p.text)

		wasRaised = raised
		if !raised {
			base = p
		}
	}

	return b.String()
}

func (p piece) isCentsOf(before piece) bool {
	return p.isNumber() && before.isNumber() && p.size < centSize*before.size
}

// hasRoomAfter reports whether a piece has a width, and does not share it with the last of the pieces before it.
func (p piece) hasRoomAfter(before []piece) bool {
	least := wordGap * p.size

	return p.length() > least && (len(before) == 0 || p.gapTo(before[len(before)-1].span) > -least)
}

func (p piece) isRaisedAbove(base piece) bool {
	if p.baseline-base.baseline <= minRise*base.size {
		return false
	}

	afterDropCap := base.size > 2*p.size && unicode.IsUpper(firstRune(base.text)) && unicode.IsLetter(firstRune(p.text))
	gluedNumber := p.follows == afterText && p.size <= base.size && unicode.IsDigit(firstRune(p.text))

	return p.size < markSize*base.size && !afterDropCap || gluedNumber
}
