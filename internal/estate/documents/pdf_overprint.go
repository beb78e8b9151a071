package documents

import (
	"cmp"
	"slices"
)

const inkHeight = 0.7 // of capitals and digits, as a multiple of the font's size

// hasOverprint reports whether a word stands on another, as when a new price is put on a white box over the old one.
// Then the upper word's ink would pass for that of the lower. It is not sure of a page with too many pairs.
func hasOverprint(pieces []piece) (found, sure bool) {
	words := slices.DeleteFunc(slices.Clone(pieces), func(p piece) bool { return !p.isWord() || p.slanted })
	slices.SortFunc(words, func(a, b piece) int {
		return cmp.Or(cmp.Compare(a.turns, b.turns), cmp.Compare(a.baseline, b.baseline))
	})

	pairs := 0
	for i, lower := range words {
		for _, upper := range words[i+1:] {
			if upper.turns != lower.turns || upper.baseline > lower.baseline+inkHeight*lower.size {
				break
			}
			if lower.liesUnder(upper) {
				return true, true
			}

			pairs++
		}

		if pairs > maxCrossings {
			return false, false
		}
	}

	return false, true
}

func (p piece) liesUnder(o piece) bool {
	shared := min(p.to, o.to) - max(p.from, o.from)
	isLigature := p.word == o.word && p.rightToLeft() && o.rightToLeft()
	isWatermark := max(p.size, o.size) > 3*min(p.size, o.size)

	return shared > min(p.length(), o.length())/2 && p.text != o.text && !isLigature && !isWatermark
}
