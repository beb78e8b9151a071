package secret

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const (
	// minHidden is the shortest text that Hide removes: shorter ones are in any text by chance.
	minHidden = 8
	// maxNested is how deep Hide looks into JSON that is a text in other JSON. Agents quote the results of
	// their tools so.
	maxNested = 4
	// neverEscaped has what no language escapes. Most secrets have nothing else, and are found faster.
	neverEscaped = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."
)

// Hide returns what replaces the secrets in a text: each line of theirs by itself, and the credentials within a line,
// such as the password of a URL. Languages escape different characters when they write JSON, so a secret is also found
// in what the text says when it is read as JSON. JSON with a secret that is a number stays JSON.
func Hide(values ...string) func(text string) string {
	n := needlesOf(values)
	return func(text string) string { return without(text, n.find(text)) }
}

// needles are the texts to hide.
type needles struct{ simple, escapable []string }

func needlesOf(values []string) (n needles) {
	for _, value := range values {
		for line := range strings.Lines(value) {
			line = strings.TrimSpace(line)
			for _, text := range append(parts(line), line) {
				switch {
				case len(text) < minHidden:
				case strings.Trim(text, neverEscaped) == "":
					n.simple = append(n.simple, text)
				default:
					n.escapable = append(n.escapable, text)
				}
			}
		}
	}
	return n
}

func (n needles) find(text string) []span {
	return append(find(n.simple, text, 0), find(n.escapable, text, maxNested)...)
}

// span is a part of a text.
type span struct {
	from, to int
	bare     bool // it is JSON, and not within a string of it
}

// find returns where the secrets are in a text, and in the texts that it quotes.
func find(secrets []string, text string, nested int) (found []span) {
	for _, secret := range secrets {
		for from := 0; ; {
			i := strings.Index(text[from:], secret)
			if i < 0 {
				break
			}
			found = append(found, span{from: from + i, to: from + i + len(secret)})
			from += i + len(secret)
		}
	}
	if nested == 0 || len(secrets) == 0 || !strings.Contains(text, `\`) {
		return found
	}
	quoted := find(secrets, unescape(text), nested-1)
	slices.SortFunc(quoted, func(a, b span) int { return a.from - b.from })
	var begin place
	for _, s := range quoted {
		begin = begin.ahead(text, s.from)
		found = append(found, span{from: begin.text, to: begin.ahead(text, s.to).text})
	}
	return found
}

// unescape resolves the escapes of JSON.
func unescape(text string) string {
	var plain strings.Builder
	plain.Grow(len(text))
	for {
		i := strings.IndexByte(text, '\\')
		if i < 0 {
			plain.WriteString(text)
			return plain.String()
		}
		r, size := escaped(text[i:])
		plain.WriteString(text[:i])
		plain.WriteRune(r)
		text = text[i+size:]
	}
}

// place is where a character begins in a text, and in what unescape makes of it. Places are searched for when a secret
// is found, because a list of all of them takes many times the memory of the text.
type place struct{ text, plain int }

// ahead returns the place of a later byte of the unescaped text.
func (p place) ahead(text string, plain int) place {
	for p.plain < plain {
		rest := text[p.text:]
		i := strings.IndexByte(rest[:min(len(rest), plain-p.plain)], '\\')
		if i < 0 {
			return place{p.text + plain - p.plain, plain}
		}
		r, size := escaped(rest[i:])
		width := len(string(r))
		if p = (place{p.text + i, p.plain + i}); p.plain+width > plain {
			return p
		}
		p = place{p.text + size, p.plain + width}
	}
	return p
}

// escaped returns the character that a text begins with, and its size there. The text begins with a backslash.
func escaped(text string) (r rune, size int) {
	if len(text) < 2 {
		return '\\', 1
	}
	if i := strings.IndexByte(`"\/bfnrt`, text[1]); i >= 0 {
		return rune("\"\\/\b\f\n\r\t"[i]), 2
	}
	r, ok := unit(text)
	if !ok {
		return '\\', 1
	}
	if low, ok := unit(text[6:]); ok {
		if both := utf16.DecodeRune(r, low); both != utf8.RuneError {
			return both, 12
		}
	}
	return r, 6
}

// unit reads one \uXXXX. Characters beyond U+FFFF take two of them, a surrogate pair.
func unit(text string) (rune, bool) {
	if len(text) < 6 || text[:2] != `\u` {
		return 0, false
	}
	n, err := strconv.ParseUint(text[2:6], 16, 16)
	return rune(n), err == nil
}

func without(text string, secrets []span) string {
	if len(secrets) == 0 {
		return text
	}
	slices.SortFunc(secrets, func(a, b span) int { return a.from - b.from })
	if json.Valid([]byte(text)) {
		widen(text, secrets)
	}
	return replace(text, secrets)
}

// replace writes a notice in place of each of the spans, which are in order.
func replace(text string, secrets []span) string {
	if len(secrets) == 0 {
		return text
	}
	var out strings.Builder
	out.Grow(len(text))
	end := 0
	for _, s := range secrets {
		if s.from >= end {
			out.WriteString(text[end:s.from])
			if s.bare {
				out.WriteString(`"[secret]"`)
			} else {
				out.WriteString("[secret]")
			}
		}
		end = max(end, s.to)
	}
	out.WriteString(text[end:])
	return out.String()
}

// widen extends each secret that is outside the strings of a JSON text to the whole value, such as a number.
func widen(text string, secrets []span) {
	const between = " \t\r\n,:[]{}\""
	quoted, i := false, 0
	for n := range secrets {
		s := &secrets[n]
		for ; i < s.from; i++ {
			switch text[i] {
			case '\\':
				i++
			case '"':
				quoted = !quoted
			}
		}
		if quoted {
			continue
		}
		s.bare = true
		for s.from > 0 && !strings.Contains(between, text[s.from-1:s.from]) {
			s.from--
		}
		for s.to < len(text) && !strings.Contains(between, text[s.to:s.to+1]) {
			s.to++
		}
	}
}
