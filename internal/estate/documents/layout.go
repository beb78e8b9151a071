package documents

import (
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A line of a PDF has at least one cell. Its cells are in reading order.
type line struct {
	cells          []cell
	baseline, size float64 // of most of its text, in points; baseline counts from the foot of the page
	page           int
}

// A cell is a part of a line that has no wide gap. On a page that is read from the right, its span is mirrored.
type cell struct {
	text string
	span
	terms []term
}

// A term is a part of a cell that has no space.
type term struct {
	span
	numeric bool
}

func (l line) text() string {
	texts := make([]string, len(l.cells))
	for i, c := range l.cells {
		texts[i] = c.text
	}

	return strings.Join(texts, " ")
}

const (
	headingSize  = 1.15 // times that of body text
	paragraphGap = 1.85 // times a line's size, from the baseline above to its own
	maxLevel     = 6
)

// markdownOf guesses the structure of a PDF, which has none. The size with the most text is that of the body, a short line
// in a larger size is a heading, and a wide gap ends a paragraph.
func markdownOf(lines []line) string {
	levels := headingLevels(lines)
	var out []byte
	var last line
	lastLevel := 0

	for i, l := range lines {
		text := l.text()
		level := 0
		if len(text) <= maxTitle && strings.ContainsFunc(text, unicode.IsLetter) {
			level = levels[math.Round(l.size)]
		}

		gap := last.baseline - l.baseline
		sameLevel := i > 0 && level == lastLevel
		inColumn := sameLevel && l.cells[len(l.cells)-1].to > last.cells[0].from // else a new row of a table begins
		continues := inColumn && gap >= 0 && gap <= paragraphGap*l.size
		hyphen, dividesWord := hyphenBetween(last, l)

		switch {
		case sameLevel && dividesWord:
			out = out[:len(out)-len(hyphen)]
		case continues && hyphen != "": // the word goes on after a hyphen of its own
		case continues && level > 0:
			out = append(out, ' ')
		case continues:
			out = append(out, '\n')
		case level > 0:
			out = append(out, "\n\n"+strings.Repeat("#", level)+" "...)
		default:
			out = append(out, "\n\n"...)
		}

		if level == 0 && looksLikeMarkup.MatchString(text) {
			out = append(out, '\\')
		}
		out = append(out, text...)
		last = l
		lastLevel = level
	}

	return strings.TrimLeft(strings.ReplaceAll(string(out), softHyphen, "")+"\n", "\n")
}

var (
	looksLikeMarkup = lazy.Regexp("^(#+ |~~~|```)")
	finalHyphen     = lazy.Regexp(`[\pL\pN]([-\x{2010}\x{ad}])$`)
	closingDash     = lazy.Regexp(`\pN[.,]\pN{2}[-\x{2010}]$`) // as in the refund 5,00-
	firstSyllables  = lazy.Regexp(`^\pP*(\pL+['’])?\pL\p{Ll}+.$`)
	lastSyllables   = lazy.Regexp(`^\p{Ll}{2,}(['’]\p{Ll}+)?\pP*(\^.*)?$`)
)

// hyphenBetween returns the hyphen at which a word goes on in the next line, if there is one. That hyphen only divides
// the word if both parts are plain letters. In an address or a code, or beside a capital or a digit, it is part of the word.
func hyphenBetween(above, below line) (hyphen string, dividesWord bool) {
	before := above.text()
	before = before[strings.LastIndexByte(before, ' ')+1:]
	found := finalHyphen.FindStringSubmatch(before)
	if found == nil {
		return "", false
	}

	after, _, _ := strings.Cut(below.text(), " ")
	if closingDash.MatchString(before) && !unicode.IsLower(firstRune(after)) { // joined, two amounts would be a range
		return "", false
	}

	dividesWord = firstSyllables.MatchString(before) && lastSyllables.MatchString(after)
	tableRows := len(above.cells) > 1 && len(below.cells) > 1
	if tableRows && !below.cells[0].overlaps(above.cells[len(above.cells)-1].span) { // the next word is in another column
		return "", false
	}
	if !dividesWord && (tableRows || !beginsWord(after)) {
		return "", false
	}

	return found[1], dividesWord
}

// headingLevels returns the level of each size that headings have.
func headingLevels(lines []line) map[float64]int {
	amounts := map[float64]int{}
	for _, l := range lines {
		amounts[math.Round(l.size)] += len(l.text())
	}

	sizes := slices.Sorted(maps.Keys(amounts))
	body := 0.0
	for _, size := range sizes {
		if amounts[size] > amounts[body] {
			body = size
		}
	}
	levels := map[float64]int{}
	for _, size := range slices.Backward(sizes) {
		if body > 0 && size >= headingSize*body {
			levels[size] = min(len(levels)+1, maxLevel)
		}
	}
	return levels
}
