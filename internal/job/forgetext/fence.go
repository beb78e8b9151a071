package forgetext

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

var fenceLine = lazy.Regexp("(?m)^ {0,3}(`{3,}|~{3,})")

// CloseFence ends a fenced block that would swallow the paragraphs that follow a comment. It leaves a comment alone that has
// too many marks to be parsed.
func CloseFence(comment string) string {
	if hasTooManyMarks(comment) {
		return comment
	}

	whole := comment + "\n\nnext"
	fenced, _, _ := parse(whole)
	if len(fenced) == 0 || fenced[len(fenced)-1].Stop < len(whole) {
		return comment
	}

	// The parser does not tell the fence. The block's lines follow each other, and it stands in the line before them.
	start := len(whole)
	for _, line := range slices.Backward(fenced) {
		if strings.Contains(whole[line.Stop:start], "\n") {
			break
		}
		start = line.Start
	}
	fences := fenceLine.FindAllStringSubmatch(whole[:start], -1)
	if len(fences) == 0 {
		return comment
	}

	return strings.TrimSuffix(comment, "\n") + "\n" + fences[len(fences)-1][1]
}
