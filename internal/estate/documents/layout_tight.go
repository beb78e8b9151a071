package documents

import (
	"math"
	"slices"
)

// The columns of a tightly set table are no further apart than words, so a full row is one cell, and only an empty cell
// leaves a wide gap.

func termsOf(pieces []piece) (terms []term) {
	for i, p := range pieces {
		if i == 0 || p.follows != afterText {
			terms = append(terms, term{span: p.span})
		}

		last := &terms[len(terms)-1]
		last.span = last.union(p.span)
		last.numeric = last.numeric || p.isNumber()
	}

	return terms
}

func (c *cell) mirror() {
	c.span = c.mirrored()

	slices.Reverse(c.terms)
	for i, t := range c.terms {
		c.terms[i].span = t.mirrored()
	}
}

func hasEmptyCellInTightTable(lines []line) bool {
	for i := 1; i < len(lines); i++ {
		above, below := lines[i-1], lines[i]
		adjacent := math.Abs(above.baseline-below.baseline) <= blockGap*above.size
		if adjacent && (above.skipsTermOf(below) || below.skipsTermOf(above)) {
			return true
		}
	}

	return false
}

// skipsTermOf reports whether a number after a gap aligns with a term of the other line that has a neighbour in the gap.
// Both terms must be numbers or both headings, since a long label may reach into the gap too.
func (l line) skipsTermOf(other line) bool {
	for i := 1; i < min(len(l.cells), maxTableColumns); i++ {
		value := l.cells[i].terms[0]
		if !value.numeric {
			continue
		}

		for _, c := range other.cells {
			at := slices.IndexFunc(c.terms, func(t term) bool { return t.alignsWith(value.span) })
			if at < 1 {
				continue
			}

			skipped := c.terms[at-1]
			inGap := skipped.from > l.cells[i-1].to && skipped.to < value.from
			if inGap && skipped.numeric == c.terms[at].numeric {
				return true
			}
		}
	}

	return false
}
