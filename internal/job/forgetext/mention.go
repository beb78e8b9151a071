package forgetext

import (
	"slices"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/text"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const appSuffix = "[bot]" // of the login of a GitHub App

var (
	// mention takes in all that would make another name, a team or an address of it.
	mention    = lazy.Regexp(`(?:^|[^\w/=])(@[\w-]+(?:[./@][\w-]+)*(?i:\[bot\])?)`)
	quotedLine = lazy.Regexp(`^[ \t*+\d.)-]*>`)
)

// IsMention reports whether a word is the mention of an account. People may leave out the end of an app's login.
func IsMention(word, login string) bool {
	return strings.EqualFold(word, "@"+login) || strings.EqualFold(word, "@"+strings.TrimSuffix(login, appSuffix))
}

// Mentions reports whether a comment speaks to an account: it mentions that outside code, blocks of HTML and quoted lines. A line
// that only follows a quoted one counts, although Markdown adds it to the quote.
func Mentions(comment, login string) bool {
	var spots []int
	start := 0
	for line := range strings.Lines(comment) {
		if !quotedLine.MatchString(line) {
			for _, m := range mention.FindAllStringSubmatchIndex(line, -1) {
				if IsMention(line[m[2]:m[3]], login) {
					spots = append(spots, start+m[2])
				}
			}
		}
		start += len(line)
	}

	return len(spots) > 0 && (hasTooManyMarks(comment) || anyInProse(comment, spots))
}

// anyInProse reports whether CommonMark has ordinary text at one of some ascending offsets.
func anyInProse(comment string, spots []int) (found bool) {
	defer func() { _ = recover() }() // as in parse

	document := goldmark.DefaultParser().Parse(text.NewReader([]byte(comment)))
	_ = ast.Walk(document, func(n ast.Node, _ bool) (ast.WalkStatus, error) {
		if words, ok := n.(*ast.Text); ok && n.Parent().Kind() != ast.KindCodeSpan {
			i, _ := slices.BinarySearch(spots, words.Segment.Start)
			found = found || (i < len(spots) && spots[i] < words.Segment.Stop)
		}
		return ast.WalkContinue, nil
	})

	return found
}
