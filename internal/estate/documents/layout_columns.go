package documents

import (
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	maxProseColumns = 6
	minProseLines   = 3
	minProseWidth   = 8   // times the font's size
	blockGap        = 2.2 // times the font's size; such a gap across all columns ends them
)

// untangle puts columns of prose that are drawn line by line across the page one after the other. Most PDFs draw column
// by column, and need nothing. Tables stay row by row, and doubtful reports what could be either.
func untangle(lines []line, columns int) (ordered []line, doubtful bool) {
	for len(lines) > 0 {
		left, right, n := sideBySide(lines)
		block := lines[:n]
		lines = lines[n:]

		if verdict := proseVerdict(left); verdict != notProse && columns > 1 {
			further, _ := untangle(right, columns-1)
			verdict = min(verdict, proseVerdict(further))
			doubtful = doubtful || verdict == maybeProse
			if verdict == surelyProse {
				block = slices.Concat(left, further)
			}
		}
		ordered = append(ordered, block...)
	}

	return ordered, doubtful
}

// sideBySide divides the first n lines at a gutter that runs down through them. n is at least 1.
func sideBySide(lines []line) (left, right []line, n int) {
	first := lines[0].cells
	if len(first) == 1 && len(lines) > 1 { // the columns' baselines may differ
		first = []cell{first[0], lines[1].cells[0]}
	}
	if len(first) == 1 || first[0].to >= first[1].from {
		return nil, nil, 1
	}

	gutter := span{first[0].to, first[1].from}
	for i, l := range lines {
		var before, after line
		before, after, gutter = divideLine(l, gutter)
		if i > 0 && (gutter.length() < cellGap*l.size || !followsClosely(lines[i-1], l)) {
			return left, right, i
		}
		if beginsSentence(left, before) && beginsSentence(right, after) { // as in the next row of a table
			return left, right, i
		}

		if len(before.cells) > 0 {
			left = append(left, before)
		}
		if len(after.cells) > 0 {
			right = append(right, after)
		}
	}

	return left, right, len(lines)
}

// divideLine returns the parts of a line on each side of a gutter, and what they leave of the gutter.
func divideLine(l line, gutter span) (before, after line, rest span) {
	n := 0
	for n < len(l.cells) && l.cells[n].to < gutter.to {
		gutter.from = max(gutter.from, l.cells[n].to)
		n++
	}
	if n < len(l.cells) {
		gutter.to = min(gutter.to, l.cells[n].from)
	}

	before = l
	before.cells = l.cells[:n]
	after = l
	after.cells = l.cells[n:]

	return before, after, gutter
}

func followsClosely(above, l line) bool {
	drop := above.baseline - l.baseline

	return drop > -l.size && drop <= blockGap*above.size
}

var (
	endOfSentence = lazy.Regexp(`[.!?؟。।]\pP*$`)
	wholeSentence = lazy.Regexp(`\pL{2}[.!?؟]( [\p{Lu}\p{Lo}]|$)|[。।]`)
)

// beginsSentence reports whether a line begins anew under the lines of a column.
func beginsSentence(column []line, l line) bool {
	return len(column) > 0 && len(l.cells) > 0 && endOfSentence.MatchString(column[len(column)-1].text())
}

type proseLikeness int

const (
	notProse proseLikeness = iota
	maybeProse
	surelyProse
)

// proseVerdict tells prose from a column of a table: its lines are long, and its sentences run on from one to the next.
func proseVerdict(column []line) proseLikeness {
	if len(column) < minProseLines {
		return notProse
	}

	var runOn, sentences, divided, withNumber int
	openings := map[string]bool{}
	for i, l := range column {
		text := l.text()
		opening, _, _ := strings.Cut(text, " ")
		openings[opening] = true

		if i > 0 && runsOn(column[i-1], text) {
			runOn++
		}
		if wholeSentence.MatchString(text) {
			sentences++
		}
		if strings.ContainsFunc(text, unicode.IsDigit) {
			withNumber++
		}
		if len(l.cells) > 1 {
			divided++
		}
	}

	breaks := len(column) - 1
	likeAList := 2*len(openings) <= len(column) || withNumber == len(column) // such as "up to 2 kg", "up to 5 kg"

	switch {
	case 4*runOn <= breaks, sentences == 0 && (likeAList || 2*runOn <= breaks):
		return notProse
	case 2*runOn < breaks, sentences == 0, divided > 0, likeAList:
		return maybeProse
	default:
		return surelyProse
	}
}

func (l line) isWide() bool { return l.cells[0].length() >= minProseWidth*l.size }

func runsOn(above line, text string) bool {
	first := firstRune(text)
	wordy := strings.Count(above.cells[0].text, " ") >= 2
	goesOn := unicode.IsLower(first) && wordy || unicode.Is(unicode.Lo, first) // some scripts have no capitals and no spaces

	return above.isWide() && goesOn && !endOfSentence.MatchString(above.text())
}

// readsUpwards reports whether a line of a page is read after one that stands right below it. Slides draw their boxes in any
// order, and a label would then seem to belong to other text.
func readsUpwards(lines []line) bool {
	const (
		near   = 3   // times the upper line's size; a page's header is further from its text
		window = 100 // earlier lines that are compared
	)

	for i, upper := range lines {
		for _, lower := range lines[max(i-window, 0):i] {
			gap := (upper.baseline - lower.baseline) / upper.size
			if gap > 0.9 && gap < near && upper.cells[0].overlaps(lower.cells[0].span) {
				return true
			}
		}
	}

	return false
}
