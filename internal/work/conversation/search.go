package conversation

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// fold removes the differences that somebody who searches does not mean: case, accents and invisible characters.
func fold(s string) string {
	if !strings.ContainsFunc(s, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return strings.ToLower(s)
	}
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.In(r, unicode.Mn, unicode.Cf):
			return -1
		case r == '’':
			return '\''
		}
		return r
	}, cases.Fold().String(norm.NFKD.String(s)))
}

// searched returns the text in which a search looks.
func searched(id ID, p Party) string {
	if id.Key == p.Customer {
		id.Key = ""
	}
	return fold(strings.Join([]string{p.Customer, p.Name, id.Key, id.Mail}, "\n"))
}

// A search is words that must all occur.
type search []string

// parseSearch also takes an address as mail programs copy it: "Lovelace, Ada" <ada@example.com>.
func parseSearch(s string) search {
	return strings.FieldsFunc(fold(s), func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`"“”<>,;`, r) })
}

func (q search) matches(text string) bool {
	return !slices.ContainsFunc(q, func(word string) bool { return !strings.Contains(text, word) })
}

// A signature is a Bloom filter of all runs of three bytes in some texts. It rules out most conversations that a search
// would not find, without keeping their customers' names.
type signature [8]uint64

func signatureOf(texts ...string) (s signature) {
	for _, t := range texts {
		for i := 2; i < len(t); i++ {
			h := (uint64(t[i-2])<<16 | uint64(t[i-1])<<8 | uint64(t[i])) * 0x9e3779b97f4a7c15 // Fibonacci hashing
			for _, bit := range [...]uint64{h >> 55, h >> 46 & 511} {
				s[bit/64] |= 1 << (bit % 64)
			}
		}
	}
	return s
}

func (s *signature) has(part *signature) bool {
	for i := range s {
		if part[i]&^s[i] != 0 {
			return false
		}
	}
	return true
}
