package documents

import (
	"math"
	"slices"
	"strings"
	"unicode"
)

const (
	minTableRows = 3
	cellOffset   = 2 // times the font's size, by which the cells of a row may differ in height
)

// readsTableDownwards reports whether a page has a table that is drawn column by column, so that its text has no rows.
func readsTableDownwards(lines []line) bool {
	const window = 100 // earlier lines that are compared

	for i := 1; i < len(lines); i++ {
		if lines[i].baseline < lines[i-1].baseline+lines[i].size { // no new column begins
			continue
		}

		earlier := lines[max(i-window, 0):i]
		if left, right := levelColumns(earlier, lines[i:]); len(right) > 0 && !mayBeProse(left, right) {
			return true
		}

		// Two cells of one row look like this too if both are wrapped, so it takes more to call it a table.
		left, right := adjacentColumns(earlier, lines[i:min(i+window, len(lines))])
		if len(left) > 1 && len(right) > 1 && (holdsValues(left, right) || breakTogether(left, right)) {
			return true
		}
	}

	return false
}

// levelColumns returns the end of the earlier lines and the beginning of the later ones, if they are two columns whose lines
// mostly stand in pairs. A cell of two lines, or an empty one, leaves a line without a partner.
func levelColumns(earlier, later []line) (left, right []line) {
	top := slices.IndexFunc(earlier, later[0].isAfter)
	if top < 0 && len(later) > 1 { // the table's corner may be empty
		later = later[1:]
		top = slices.IndexFunc(earlier, later[0].isAfter)
	}
	if top < 0 {
		return nil, nil
	}

	pairs := 1
	left, right = earlier[top:], later[:1]
	for i := 1; i < min(len(later), 2*len(left)) && later[i].baseline < later[i-1].baseline; i++ {
		if slices.ContainsFunc(left, later[i].isAfter) {
			pairs++
			right = later[:i+1]
		}
	}

	if pairs < minTableRows || 3*pairs < 2*max(len(left), len(right)) {
		return nil, nil
	}

	return left, right
}

// isAfter reports whether a line begins after the end of another on the same baseline.
func (l line) isAfter(o line) bool {
	return areLevel(l.baseline, o.baseline, l.size) && o.cells[len(o.cells)-1].to < l.cells[0].from
}

// adjacentColumns returns the end of the earlier lines and the beginning of the later ones, as far as they stand side by side.
func adjacentColumns(earlier, later []line) (left, right []line) {
	first := later[0]
	isLeft := func(l line) bool { return l.cells[len(l.cells)-1].to < first.cells[0].from }
	descends := func(lines []line, i int) bool { return lines[i].baseline < lines[i-1].baseline }

	top := len(earlier)
	for top > 0 && isLeft(earlier[top-1]) && earlier[top-1].baseline < first.baseline+cellOffset*first.size {
		top--
		if top > 0 && !descends(earlier, top) {
			break
		}
	}
	left = earlier[top:]
	if len(left) == 0 {
		return nil, nil
	}

	last := left[len(left)-1]
	end := 1
	for end < len(later) && descends(later, end) && later[end].cells[0].from > last.cells[0].to {
		end++
	}

	// The columns must share more than an edge.
	if later[end-1].baseline > left[0].baseline-first.size {
		return nil, nil
	}

	return left, later[:end]
}

// holdsValues reports whether the right column has only short lines, and has numbers or a partner for each line on the left.
func holdsValues(left, right []line) bool {
	lacksNumber := func(l line) bool { return !strings.ContainsFunc(l.text(), unicode.IsDigit) }
	isLong := func(l line) bool { return l.isWide() || len(l.cells[0].terms) > 2 }
	inPairs := slices.EqualFunc(right, left, line.isAfter)

	return !slices.ContainsFunc(right, isLong) && (inPairs || !slices.ContainsFunc(right[1:], lacksNumber))
}

// breakTogether reports whether two columns begin their paragraphs at the same heights, as the rows of a table do.
func breakTogether(left, right []line) bool {
	leading := math.Inf(1)
	for _, column := range [][]line{left, right} {
		for i := 1; i < len(column); i++ {
			leading = min(leading, column[i-1].baseline-column[i].baseline)
		}
	}

	starts := func(column, other []line) (baselines []float64) {
		for i := 1; i < len(column); i++ {
			l := column[i]
			isBeside := l.baseline > other[len(other)-1].baseline-l.size
			if isBeside && column[i-1].baseline-l.baseline > leading+minRise*l.size {
				baselines = append(baselines, l.baseline)
			}
		}

		return baselines
	}

	onLeft := starts(left, right)

	return len(onLeft) > 0 && slices.EqualFunc(onLeft, starts(right, left), func(a, b float64) bool { return areLevel(a, b, left[0].size) })
}

// mayBeProse reports whether neither of two columns is narrow, and sentences run on in one of them.
func mayBeProse(left, right []line) bool {
	return slices.ContainsFunc(left, line.isWide) && slices.ContainsFunc(right, line.isWide) && max(proseVerdict(left), proseVerdict(right)) != notProse
}
