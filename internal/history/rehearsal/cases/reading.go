package cases

import (
	"cmp"
	"html"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/seat-tenure/tenure/internal/channel/email/markdown"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// tag matches those that markdown.Render writes. It escapes any other angle bracket.
var tag = lazy.Regexp(`<[^>]*>`)

// readings returns the forms in which a reply is searched: as it is written, and as a customer sees its Markdown.
func readings(reply string) []string {
	_, page := markdown.Render(reply)
	shown := cmp.Or(strings.TrimSpace(html.UnescapeString(tag.ReplaceAllString(page, ""))), reply)

	return []string{reply, norm.NFC.String(shown), asTyped(reply), asTyped(shown)}
}

// asTyped returns a text as somebody would type it who reads it.
func asTyped(text string) string {
	return norm.NFC.String(strings.Map(typedRune, strings.ReplaceAll(text, "…", "...")))
}

func typedRune(r rune) rune {
	switch {
	case strings.ContainsRune("‘’‚ʼ", r):
		return '\''
	case strings.ContainsRune("“”„«»", r):
		return '"'
	case unicode.Is(unicode.Dash, r):
		return '-'
	case unicode.Is(unicode.Zs, r):
		return ' '
	case unicode.Is(unicode.Cf, r): // such as a soft hyphen
		return -1
	}

	return r
}

// isStrayControl reports whether r is what YAML makes of an escape such as \b in double quotes.
func isStrayControl(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\t\r\n", r) }
