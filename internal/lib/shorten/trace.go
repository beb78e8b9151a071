package shorten

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// In an error, a program's last lines follow lastWords, with lineBreak between them.
const (
	lastWords = "; its last words: "
	lineBreak = " | "
)

// LastWords returns a program's last lines as the end of an error's text.
func LastWords(lines []string) string {
	if len(lines) == 0 {
		return "; it wrote nothing to stderr"
	}

	return lastWords + strings.Join(lines, lineBreak)
}

// frame matches a frame of a stack as Python, Node.js and the JVM print it, and the mark of lines that were left out.
var frame = lazy.Regexp(`^…$|^\s+(File "|at .*(:\d|\(.*\))|\.\.\. \d+ )`)

// WithoutFrames returns an error's text without the frames of a stack trace in it, for a place that has only one line.
// Indented lines after a frame quote its code, and go too. The last line may be the cause, so it goes only if it is a frame.
func WithoutFrames(text string) string {
	cause, words, found := strings.Cut(text, lastWords)
	if !found {
		return text
	}
	words, _, _ = strings.Cut(words, "\n") // further errors may follow
	rest := text[len(cause)+len(lastWords)+len(words):]

	var kept []string
	inStack := false
	lines := strings.Split(words, lineBreak)
	for i, line := range lines {
		indented := strings.TrimLeft(line, " \t") != line
		isCode := inStack && indented && i < len(lines)-1

		switch {
		case !isCode && !frame.MatchString(line):
			inStack = false
			kept = append(kept, line)
		case !inStack:
			inStack = true
			kept = append(kept, Ellipsis)
		}
	}

	return cause + LastWords(kept) + rest
}

// SplitTrace takes a program's last lines out of an error's text, if there are several.
func SplitTrace(text string) (cause string, lines []string) {
	cause, words, _ := strings.Cut(text, lastWords)
	if !strings.Contains(words, lineBreak) {
		return text, nil
	}

	return cause + strings.TrimSpace(lastWords), strings.Split(words, lineBreak)
}
