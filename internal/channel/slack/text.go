package slack

import (
	"strings"
	"unicode/utf16"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	maxMarkdown = 12_000 // characters of a Markdown block
	maxPlain    = 40_000 // characters of a message without blocks, once it is escaped
	maxFallback = 3_000  // characters of the text that notifications show
	maxFence    = 40     // bytes of a line that opens a code block
	// A part leaves room to close a code block.
	partMargin = 2 * maxFence
)

// Mentions that notify many people: Slack's own form, also behind Markdown's escapes, and the one that people type.
var (
	encodedBroadcast = lazy.Regexp(`(?i)(<|&lt;|&#\w+;)((?:\\?!|&#?\w+;)\s*(?:channel|here|everyone|group|subteam))`)
	typedBroadcast   = lazy.Regexp(`(?i)((?:^|[^a-z0-9])@)(channel|here|everyone)`)
)

// quiet breaks up broadcast mentions with a zero-width space, because agents repeat what strangers write. Escaping
// every < would garble code.
func quiet(text string) string {
	for _, mention := range []*lazy.Pattern{encodedBroadcast, typedBroadcast} {
		text = mention.ReplaceAllString(text, "${1}\u200b${2}")
	}
	return text
}

// render returns the Markdown block and the fallback text of a message.
func render(text string) (markdown, fallback string) {
	text = quiet(text)
	return text, prefix(text, maxFallback)
}

// Split implements channel.Channel. It cuts between paragraphs, lines or words if it can, and continues a code block
// in the next part.
func (*WebAPI) Split(text string) (parts []string) {
	for text = quiet(text); len(fitting(text, 0)) < len(text); {
		part := fitting(text, partMargin)
		for _, gap := range []string{"\n\n", "\n", " "} {
			if i := strings.LastIndex(part, gap); i > len(part)/2 {
				part = part[:i+len(gap)]
				break
			}
		}
		text = text[len(part):]
		if opening, fence := openFence(part); fence != "" {
			part, text = strings.TrimSuffix(part, "\n")+"\n"+fence, opening+"\n"+text
		}
		if strings.TrimSpace(part) != "" { // Slack refuses an empty message
			parts = append(parts, part)
		}
		start := prefix(text, maxFence) // the cut may have made a mention
		text = quiet(start) + text[len(start):]
	}
	if len(parts) == 0 || strings.TrimSpace(text) != "" {
		parts = append(parts, text)
	}
	return parts
}

// fitting returns the start of text that fits into a message, both as Markdown and as plain text.
func fitting(text string, margin int) string {
	text = prefix(text, maxMarkdown-margin)
	room := maxPlain - margin
	for i, r := range text {
		if room -= max(utf16.RuneLen(r), 1); r == '&' || r == '<' || r == '>' {
			room -= len("amp;")
		}
		if room < 0 {
			return text[:i]
		}
	}
	return text
}

var fencePattern = lazy.Regexp("^\\s*(```+|~~~+)([^`]*)$")

// openFence returns the first line and the fence of the code block in which text ends, or "".
func openFence(text string) (opening, fence string) {
	for line := range strings.Lines(text) {
		switch m := fencePattern.FindStringSubmatch(strings.TrimSpace(line)); {
		case m == nil || len(m[0]) > maxFence:
		case fence == "":
			opening, fence = m[0], m[1]
		case m[2] == "" && strings.HasPrefix(m[1], fence):
			opening, fence = "", ""
		}
	}
	return opening, fence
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
