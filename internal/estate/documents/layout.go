package documents

import (
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"
)

// A line of a PDF, with the place and size of its first character.
type line struct {
	text        string
	top, height float64 // in points; top counts from the foot of the page
}

const (
	headingHeight = 1.15 // times that of body text
	paragraphGap  = 1.6  // times a line's height, from its top to that of the next
	maxLevel      = 6
)

// markdownOf guesses the structure of a PDF, which has none. The size with the most text is that of the body, a short line
// in a larger size is a heading, and a wide gap ends a paragraph.
func markdownOf(lines []line) string {
	levels := headingLevels(lines)
	var b strings.Builder
	var last line
	lastLevel := 0
	for i, l := range lines {
		level := 0
		if len(l.text) <= maxTitle && strings.ContainsFunc(l.text, unicode.IsLetter) {
			level = levels[math.Round(l.height)]
		}
		gap := last.top - l.top
		continues := level == lastLevel && gap >= 0 && gap <= paragraphGap*l.height
		switch {
		case i > 0 && continues && level > 0:
			b.WriteString(" ")
		case i > 0 && continues:
			b.WriteString("\n")
		case level > 0:
			b.WriteString("\n\n" + strings.Repeat("#", level) + " ")
		default:
			b.WriteString("\n\n")
		}
		b.WriteString(hyphens.Replace(l.text))
		last, lastLevel = l, level
	}
	return strings.TrimLeft(b.String()+"\n", "\n")
}

// hyphens joins the words that were divided at the end of a line, as PDFium marks them.
var hyphens = strings.NewReplacer("\ufffe", "", "\x02", "", "\u00ad", "")

// headingLevels returns the level of each height that headings have.
func headingLevels(lines []line) map[float64]int {
	amounts := map[float64]int{}
	for _, l := range lines {
		amounts[math.Round(l.height)] += len(l.text)
	}
	heights, body := slices.Sorted(maps.Keys(amounts)), 0.0
	for _, height := range heights {
		if amounts[height] > amounts[body] {
			body = height
		}
	}
	levels := map[float64]int{}
	for _, height := range slices.Backward(heights) {
		if body > 0 && height >= headingHeight*body {
			levels[height] = min(len(levels)+1, maxLevel)
		}
	}
	return levels
}
