package secret

import (
	"html"
	"iter"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// An escaping is a way to spell characters. They are undone one at a time, because a secret may itself have what
// another one would take for an escape.
type escaping struct {
	mark byte // begins each escape
	// read takes a text that begins with the mark. It returns what the escape stands for, and its size, which is 0 if
	// there is none.
	read func(text string) (plain string, size int)
}

var (
	inJSON    = escaping{'\\', readJSON}
	escapings = []escaping{inJSON, {'%', readPercent}, {'&', readEntity}}
)

// syntax has the punctuation of all escapings.
const syntax = `\%&#;`

// escapes yields where each escape of a text is, and what it stands for.
func (e escaping) escapes(text string) iter.Seq2[span, string] {
	return func(yield func(span, string) bool) {
		for at := 0; ; {
			i := strings.IndexByte(text[at:], e.mark)
			if i < 0 {
				return
			}

			at += i
			plain, size := e.read(text[at:])
			if size > 0 && !yield(span{from: at, to: at + size}, plain) {
				return
			}
			at += max(size, 1)
		}
	}
}

// mayHide reports whether an escape in the text can be part of a secret, or of a further escape.
func (e escaping) mayHide(secrets []string, text string) bool {
	for _, plain := range e.escapes(text) {
		for _, secret := range secrets {
			if strings.Contains(secret, plain) || strings.Contains(syntax, plain) {
				return true
			}
		}
	}
	return false
}

// undo resolves the escapes of a text.
func (e escaping) undo(text string) string {
	var out strings.Builder
	out.Grow(len(text))

	end := 0
	for s, plain := range e.escapes(text) {
		out.WriteString(text[end:s.from])
		out.WriteString(plain)
		end = s.to
	}
	out.WriteString(text[end:])

	return out.String()
}

// place is where a character begins in a text, and in what undo makes of it. Places are searched for when a secret
// is found, because a list of all of them takes many times the memory of the text.
type place struct{ text, plain int }

// ahead returns the place of a byte of the unescaped text that is not before p.
func (e escaping) ahead(p place, text string, target int) place {
	for p.plain < target {
		rest := text[p.text:]
		i := strings.IndexByte(rest[:min(len(rest), target-p.plain)], e.mark)
		if i < 0 {
			return place{p.text + target - p.plain, target}
		}

		p = place{p.text + i, p.plain + i}
		plain, size := e.read(rest[i:])
		if p.plain+len(plain) > target {
			return p
		}
		p = place{p.text + max(size, 1), p.plain + max(len(plain), 1)} // a mark that begins no escape is one ordinary byte
	}

	return p
}

func readJSON(text string) (plain string, size int) {
	if len(text) < 2 {
		return "", 0
	}
	if i := strings.IndexByte(`"\/bfnrt`, text[1]); i >= 0 {
		return "\"\\/\b\f\n\r\t"[i : i+1], 2
	}

	r, ok := unit(text)
	if !ok {
		return "", 0
	}
	if low, ok := unit(text[6:]); ok {
		if both := utf16.DecodeRune(r, low); both != utf8.RuneError {
			return string(both), 12
		}
	}

	return string(r), 6
}

// unit reads one \uXXXX. Characters beyond U+FFFF take two of them, a surrogate pair.
func unit(text string) (rune, bool) {
	if len(text) < 6 || text[:2] != `\u` {
		return 0, false
	}
	n, err := strconv.ParseUint(text[2:6], 16, 16)
	return rune(n), err == nil
}

func readPercent(text string) (plain string, size int) {
	if len(text) < 3 {
		return "", 0
	}

	n, err := strconv.ParseUint(text[1:3], 16, 8)
	if err != nil {
		return "", 0
	}
	return string([]byte{byte(n)}), 3
}

// maxEntity is more than the length of any named character of HTML.
const maxEntity = 40

var entity = lazy.Regexp(`^&(#[0-9]+;?|#[xX][0-9a-fA-F]+;?|[a-zA-Z0-9]+;)`)

func readEntity(text string) (plain string, size int) {
	written := entity.FindString(text[:min(len(text), maxEntity)])
	plain = html.UnescapeString(written)
	if plain == written {
		return "", 0
	}
	return plain, len(written)
}
