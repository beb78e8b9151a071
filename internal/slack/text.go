package slack

import (
	"regexp"
	"unicode/utf16"
)

const (
	maxMarkdown = 12_000 // characters of a Markdown block
	maxFallback = 3_000  // characters of the text that notifications show
	cutMark     = "\n\n… (truncated)"
)

// Mentions that notify many people: Slack's own form, also behind Markdown's escapes, and the one that people type.
var (
	encodedBroadcast = regexp.MustCompile(`(?i)(<|&lt;|&#\w+;)((?:\\?!|&#?\w+;)\s*(?:channel|here|everyone|group|subteam))`)
	typedBroadcast   = regexp.MustCompile(`(?i)((?:^|[^a-z0-9])@)(channel|here|everyone)`)
)

// render returns the Markdown block and the fallback text of a message. Agents repeat what strangers write, so a
// zero-width space breaks up broadcast mentions. Escaping every < would garble code.
func render(text string) (markdown, fallback string) {
	for _, mention := range []*regexp.Regexp{encodedBroadcast, typedBroadcast} {
		text = mention.ReplaceAllString(text, "${1}\u200b${2}")
	}
	if markdown = text; len(prefix(text, maxMarkdown)) < len(text) {
		markdown = prefix(text, maxMarkdown-len([]rune(cutMark))) + cutMark
	}
	return markdown, prefix(text, maxFallback)
}

// prefix returns at most n characters of s. Slack does not say how it counts them; UTF-16 units are the stricter way.
func prefix(s string, n int) string {
	for i, r := range s {
		if n -= utf16.RuneLen(r); n < 0 {
			return s[:i]
		}
	}
	return s
}
