package secret

import (
	"encoding/json"
	"hash/maphash"
	"slices"
	"strings"
)

const (
	// minHidden is the shortest text that Hide removes: shorter ones are in any text by chance.
	minHidden = 8
	// maxNested is how many layers of escapes Hide looks through. Agents quote the results of their tools as JSON in
	// JSON, and those may have a URL in a page.
	maxNested = 4
	// neverEscaped has what no language escapes in JSON. Most secrets have nothing else, and are found faster.
	neverEscaped = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."
)

// Hide returns what replaces the secrets in a text: each line of theirs by itself, and the credentials within a line,
// such as the password of a URL. A secret is also found behind the escapes of JSON, URLs and HTML.
// JSON with a secret that is a number stays JSON.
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
				case strings.Contains(text, " "): // a query has a plus for it
					n.escapable = append(n.escapable, text, strings.ReplaceAll(text, " ", "+"))
				default:
					n.escapable = append(n.escapable, text)
				}
			}
		}
	}
	return n
}

func (n needles) find(text string) []span {
	all := slices.Concat(n.simple, n.escapable)
	hasWebEscapes := strings.Contains(text, "%") || strings.Contains(text, "&") || strings.Contains(text, `\u0026`)
	if !hasWebEscapes || len(all) == 0 {
		return append(find(n.simple, text, 0, nil), find(n.escapable, text, maxNested, nil)...)
	}

	// Each combination of escapings costs a copy of the text, so it is searched in the smallest pieces that can hold a secret.
	separators := " \n"
	if slices.ContainsFunc(all, func(secret string) bool { return strings.Contains(secret, " ") }) {
		separators = "\n"
	}

	found := find(all, text, 0, nil)
	for end := 0; ; {
		mark := strings.IndexAny(text[end:], `\%&`)
		if mark < 0 {
			return found
		}

		from := strings.LastIndexAny(text[:end+mark], separators) + 1
		end = len(text)
		if i := strings.IndexAny(text[from:], separators); i >= 0 {
			end = from + i
		}

		for _, s := range find(all, text[from:end], maxNested, searched{}) {
			found = append(found, span{from: from + s.from, to: from + s.to})
		}
	}
}

// searched has the hashes of the texts that a search has reached, each with the layers that were left. Most orders of undoing
// two escapings give the same text. If it is nil, nothing is noted.
type searched map[uint64]int

var searchSeed = maphash.MakeSeed()

// add reports whether the text has yet to be searched so deeply.
func (s searched) add(text string, nested int) bool {
	if s == nil {
		return true
	}

	hash := maphash.String(searchSeed, text)
	before, seen := s[hash]
	s[hash] = max(before, nested)

	return !seen || before < nested
}

// span is a part of a text.
type span struct {
	from, to int
	bare     bool // it is JSON, and not within a string of it
}

// find returns where the secrets are in a text, and in the texts that it quotes.
func find(secrets []string, text string, nested int, seen searched) (found []span) {
	if len(text) < minHidden || !seen.add(text, nested) {
		return nil
	}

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
	if nested == 0 || len(secrets) == 0 {
		return found
	}

	for _, e := range escapings {
		if !e.mayHide(secrets, text) {
			continue
		}

		quoted := find(secrets, e.undo(text), nested-1, seen)
		slices.SortFunc(quoted, func(a, b span) int { return a.from - b.from })

		var begin place
		for _, s := range slices.Compact(quoted) {
			begin = e.ahead(begin, text, s.from)
			found = append(found, span{from: begin.text, to: e.ahead(begin, text, s.to).text})
		}
	}

	return found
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
