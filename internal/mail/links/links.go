// Package links makes the tokens of the links with which people decide jobs, and finds them in text.
//
// A token is a fixed prefix and 48 hex digits: 6 for the person, 10 that name the link, and 32 secret ones. It has
// only letters and digits, so it survives the services that wrap links in links of their own.
package links

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// Path begins the path of every link.
const Path = "/decide/"

// Removed takes the place of a token.
const Removed = "[link removed]"

const (
	prefix    = "zqtk"
	personEnd = len(prefix) + 6
	nameEnd   = personEnd + 10
	length    = nameEnd + 32
	maxGap    = 40 // bytes between two characters of a token
)

// A Token is a whole token, or its start with at least the name.
type Token string

// New returns a token for a person.
func New(person string) Token {
	var random [(length - personEnd) / 2]byte
	_, _ = rand.Read(random[:]) // it never fails
	return Token(PersonOf(person) + hex.EncodeToString(random[:]))
}

// PersonOf returns how the tokens of a person begin. Two people may share that; it only spares reading all records.
func PersonOf(person string) string { return (prefix + events.Digest(person))[:personEnd] }

// Parse returns the whole token that s is.
func Parse(s string) (Token, bool) {
	t, n := match([]byte(s))
	return t, len(t) == length && n == len(s)
}

// Person returns PersonOf the person for whom t was made.
func (t Token) Person() string { return string(t[:personEnd]) }

// Name identifies the link, also by a token whose end was cut off. It is a digest, so that who reads it cannot revoke
// the link.
func (t Token) Name() string { return events.Digest(string(t[:nameEnd]))[:16] }

// Proof is what only the holder of the whole token can show, for as long as the person keeps that address.
func (t Token) Proof(address string) string { return events.DigestAll(string(t), address)[:32] }

// Strip replaces the tokens in text, which may be JSON and then stays so. It also finds those that were cut off, or
// broken across quoted lines. If there is none it returns text itself.
func Strip(text []byte) (_ []byte, found []Token) {
	var out []byte
	kept := 0
	for i := 0; i < len(text); i++ {
		if text[i]|0x20 != prefix[0] {
			continue
		}
		if t, n := match(text[i:]); len(t) >= nameEnd {
			out, found = append(append(out, text[kept:i]...), Removed...), append(found, t)
			kept, i = i+n, i+n-1
		}
	}
	if found == nil {
		return text, nil
	}
	slices.Sort(found)
	return append(out, text[kept:]...), slices.Compact(found)
}

// Without returns text without its tokens.
func Without(text string) string {
	stripped, _ := Strip([]byte(text))
	return string(stripped)
}

// match reads as much of a token as text begins with, and returns how many bytes that took.
func match(text []byte) (_ Token, n int) {
	var token [length]byte
	have := 0
	for at := 0; have < length && at < len(text); at = n + gap(text[n:]) {
		c := text[at]
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		digit := '0' <= c && c <= '9' || 'a' <= c && c <= 'f'
		if have < len(prefix) && c != prefix[have] || have >= len(prefix) && !digit {
			break
		}
		token[have], have, n = c, have+1, at+1
	}
	if have < nameEnd {
		return "", 0
	}
	return Token(token[:have]), n
}

// longGaps are what mail clients put into a long word besides single bytes, also as JSON and HTML spell it.
var longGaps = bytes.Fields([]byte(`\n \r \t \u003e \u200b &gt; <wbr> <br> ` + "\u200b \u00ad"))

// gap returns the length of the line break, with its quote marks, that text begins with. NUL is half of UTF-16.
func gap(text []byte) (n int) {
	for n < min(len(text), maxGap) {
		if strings.IndexByte(" \t\r\n>=\x00", text[n]) >= 0 {
			n++
		} else if i := slices.IndexFunc(longGaps, func(g []byte) bool { return bytes.HasPrefix(text[n:], g) }); i >= 0 {
			n += len(longGaps[i])
		} else {
			break
		}
	}
	return n
}
