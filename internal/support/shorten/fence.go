package shorten

import (
	"regexp"
	"strings"
)

// MaxFence is how many bytes a line that opens a code block can have.
const MaxFence = 40

var fencePattern = regexp.MustCompile("^\\s*(```+|~~~+)([^`]*)$")

// OpenFence returns the first line and the fence of the code block in which a Markdown text ends, or "".
func OpenFence(text string) (opening, fence string) {
	for line := range strings.Lines(text) {
		switch m := fencePattern.FindStringSubmatch(strings.TrimSpace(line)); {
		case m == nil || len(m[0]) > MaxFence:
		case fence == "":
			opening = m[0]
			fence = m[1]
		case m[2] == "" && strings.HasPrefix(m[1], fence):
			opening = ""
			fence = ""
		}
	}

	return opening, fence
}
