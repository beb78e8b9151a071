package shorten

import (
	"regexp"
	"strings"
)

// In an error, a program's last lines follow lastWords, with lineBreak between them.
const (
	lastWords = "; its last words: "
	lineBreak = " | "
)

// frames matches a run of indented lines, which is how Python, Node.js and the JVM print the frames of a stack.
var frames = regexp.MustCompile(`(?: \| (?:…|[ \t][^|\n]*[^|\n ]))+`)

// WithoutFrames returns an error's text without the frames of a stack trace in it, for a place that has only one line.
func WithoutFrames(text string) string {
	cause, words, found := strings.Cut(text, lastWords)
	if !found {
		return text
	}

	return cause + lastWords + frames.ReplaceAllString(words, lineBreak+Ellipsis)
}

// SplitTrace takes a program's last lines out of an error's text, if there are several.
func SplitTrace(text string) (cause string, lines []string) {
	cause, words, _ := strings.Cut(text, lastWords)
	if !strings.Contains(words, lineBreak) {
		return text, nil
	}

	return cause + strings.TrimSpace(lastWords), strings.Split(words, lineBreak)
}
