package documents

import (
	"slices"
	"unicode"

	"github.com/klippa-app/go-pdfium/requests"
)

// narrowSpace is the least by which a space is wider than the gaps near it, as a multiple of the font's size. Kerning
// stays below it, and a thin space is above it. It is less than wordGap, which is measured from zero.
const narrowSpace = 0.15

// A gap is the room between two characters of a line, where PDFium saw no space.
type gap struct {
	next  int     // the index of the character after it
	word  int     // the same for gaps between which PDFium saw no space
	width float64 // as a multiple of the font's size
}

// narrowSpaces returns the indexes of the characters that follow a space which PDFium has missed. It misses those that
// are drawn only as a narrow gap, as in tightly justified text. Where only a few characters stand apart, it is doubtful
// whether those are spaces or a spaced-out word.
func (c *pageChars) narrowSpaces() (spaces map[int]bool, doubtful bool, _ error) {
	gaps, err := c.gaps()
	if err != nil {
		return nil, false, err
	}

	spaces = map[int]bool{}
	for i, g := range gaps {
		if g.width <= narrowSpace {
			continue
		}

		near := gaps[max(0, i-2):min(len(gaps), i+3)]
		inWord := slices.DeleteFunc(slices.Clone(near), func(o gap) bool { return o.word != g.word })
		isSpace := g.standsOutFrom(inWord)
		partsDigits := unicode.IsDigit(c.chars[g.next-1]) && unicode.IsDigit(c.chars[g.next])
		if !isSpace && !partsDigits && !g.standsOutFrom(near) {
			continue
		}

		switch measured, err := c.hasBearings(g); {
		case err != nil:
			return nil, false, err
		case measured && isSpace:
			spaces[g.next] = true
		case measured:
			doubtful = true
		}
	}

	return spaces, doubtful, nil
}

// gaps leaves out right-to-left letters, whose order is settled later, and combining marks, which stand over their letters.
func (c *pageChars) gaps() (gaps []gap, _ error) {
	var last piece
	adjacent := false
	word := 0

	for i, char := range c.chars {
		if char == noChar || unicode.IsSpace(char) || isRightToLeft(char) || unicode.IsMark(char) {
			adjacent = false
			word++

			continue
		}

		p, err := c.measure(i)
		if err != nil {
			return nil, err
		}
		if adjacent && p.turns == last.turns && p.isLevelWith(last) && p.size > 0 {
			gaps = append(gaps, gap{next: i, word: word, width: max(0, p.from-last.to) / max(p.size, last.size)})
		}

		last = p
		adjacent = true
	}

	return gaps, nil
}

// standsOutFrom compares a gap with the median of some around it, so that spaced-out letters remain one word.
func (g gap) standsOutFrom(near []gap) bool {
	var widths []float64
	for _, o := range near {
		widths = append(widths, o.width)
	}
	slices.Sort(widths)

	return g.width-widths[(len(widths)-1)/2] > narrowSpace
}

// hasBearings reports whether the boxes on both sides of a gap have their side bearings, which would else look like a gap.
func (c *pageChars) hasBearings(g gap) (bool, error) {
	for _, index := range []int{g.next - 1, g.next} {
		ink, err := c.lib.FPDFText_GetCharBox(&requests.FPDFText_GetCharBox{TextPage: c.ref, Index: index})
		if err != nil {
			return false, err
		}
		if boxOf(c.boxes[index]) == (box{x: span{ink.Left, ink.Right}, y: span{ink.Bottom, ink.Top}}) {
			return false, nil
		}
	}

	return true, nil
}

// endOfRun returns the index of the last character that can be measured as one with the first.
func (c *pageChars) endOfRun(first int, followsSpace map[int]bool) int {
	last := first
	for last+1 < len(c.chars) && sameRun(c.chars[first], c.chars[last+1]) && !followsSpace[last+1] && !c.overprints(first, last+1) {
		last++
	}

	return last
}

// overprints reports whether a character stands on those before it in its run. The letters of a ligature share one box.
func (c *pageChars) overprints(first, next int) bool {
	if unicode.IsLetter(c.chars[next]) && c.boxes[next] == c.boxes[next-1] {
		return false
	}

	run := boxOf(c.boxes[first]).union(boxOf(c.boxes[next-1]))
	own := boxOf(c.boxes[next])
	shared := own.within(run)

	return shared.x.length() > 0 && shared.area() > 0.7*own.area()
}

// sameRun reports whether two characters can be measured as one. PDFium's order of right-to-left letters is not
// reliable, so each of those needs its own place.
func sameRun(a, b rune) bool {
	if unicode.IsLetter(a) {
		return unicode.IsLetter(b) && !isRightToLeft(a) && !isRightToLeft(b)
	}

	return a == b || unicode.IsDigit(a) && unicode.IsDigit(b)
}
