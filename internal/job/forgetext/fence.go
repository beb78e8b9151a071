package forgetext

import (
	"regexp"
	"slices"
	"strings"
)

var fenceLine = regexp.MustCompile("(?m)^ {0,3}(`{3,}|~{3,})")

// CloseFence ends a fenced block that would swallow the paragraphs that follow a comment.
func CloseFence(comment string) string {
	const next = "\n\nnext"
	if hasTooManyMarks(comment) {
		return comment
	}
	fenced, _, _ := parse(comment + next)
	if len(fenced) == 0 || fenced[len(fenced)-1].Stop < len(comment+next) {
		return comment
	}

	// The parser does not tell the fence. The block's lines follow each other, and it stands in the line before them.
	start := len(comment + next)
	for _, line := range slices.Backward(fenced) {
		if strings.Contains((comment + next)[line.Stop:start], "\n") {
			break
		}
		start = line.Start
	}
	fences := fenceLine.FindAllStringSubmatch((comment + next)[:start], -1)
	if len(fences) == 0 {
		return comment
	}

	return strings.TrimSuffix(comment, "\n") + "\n" + fences[len(fences)-1][1]
}
