package modeltext

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Missed returns a pattern that matches the text, although a shortcut spares the text that search, or nil.
func Missed(text string) *lazy.Pattern {
	var spared []*lazy.Pattern
	if !mayCall(text) {
		spared = append(slices.Clone(notations), callMark, wholeCall)
	}
	if !strings.ContainsAny(text, markStarts) {
		spared = append(spared, framing)
		for _, m := range reasoning {
			if !m.leading {
				spared = append(spared, m.open, m.end)
			}
		}
	}
	for _, pattern := range spared {
		if pattern.MatchString(text) {
			return pattern
		}
	}
	return nil
}
