// Package shorten cuts texts to a limit, and never inside a character.
//
// A text within its limit is returned as it is. A negative limit counts as 0.
package shorten

import (
	"strings"
	"unicode/utf8"
)

// Ellipsis is the usual mark of a cut.
const Ellipsis = "…"

// Bytes returns the first limit bytes of s at most, followed by mark if s is longer. Invalid bytes stay, so
// what comes before the mark is always a prefix of s.
func Bytes(s string, limit int, mark string) string {
	if limit = max(limit, 0); len(s) <= limit {
		return s
	}
	start, _ := charAround(s, limit)
	return s[:start] + mark
}

// FitBytes is Bytes with an Ellipsis that counts towards the limit, which must have room for it.
func FitBytes(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return Bytes(s, limit-len(Ellipsis), Ellipsis)
}

// LastBytes returns the last limit bytes of s at most.
func LastBytes(s string, limit int) string {
	if limit = max(limit, 0); len(s) <= limit {
		return s
	}
	_, end := charAround(s, len(s)-limit)
	return s[end:]
}

// Middle returns at most head bytes from the beginning of s, then gap, then at most tail bytes from its end, all
// without invalid bytes. The caller has found s too long: Middle always puts in the gap.
func Middle(s string, head int, gap string, tail int) string {
	return strings.ToValidUTF8(Bytes(s, head, "")+gap+LastBytes(s, tail), "")
}

// Runes returns the first limit characters of s at most, followed by mark if s is longer. In a text that it cuts,
// each invalid byte becomes U+FFFD.
func Runes(s string, limit int, mark string) string {
	for i := range s {
		if limit <= 0 {
			return string([]rune(s[:i])) + mark
		}
		limit--
	}
	return s
}

// FitRunes is Runes with an Ellipsis that counts towards the limit, which must have room for it.
func FitRunes(s string, limit int) string {
	if utf8.RuneCountInString(s) <= limit {
		return s
	}
	return Runes(s, limit-1, Ellipsis)
}

// Pieces divides s into pieces of at most limit bytes, which must have room for a character. Each ends after a paragraph if
// one ends in its second half, and else after a line, a sentence or a word.
func Pieces(s string, limit int) (pieces []string) {
	for len(s) > limit {
		piece := Bytes(s, limit, "")
		for _, end := range []string{"\n\n", "\n", ". ", " "} {
			if at := strings.LastIndex(piece, end); at >= limit/2 {
				piece = piece[:at+len(end)]
				break
			}
		}
		pieces, s = append(pieces, piece), s[len(piece):]
	}
	return append(pieces, s)
}

// charAround returns the bounds of the character that a cut before s[at] would split, or at twice if there is none.
func charAround(s string, at int) (start, end int) {
	for start = max(at-utf8.UTFMax+1, 0); start < at; start++ {
		if _, size := utf8.DecodeRuneInString(s[start:]); start+size > at {
			return start, start + size
		}
	}
	return at, at
}
