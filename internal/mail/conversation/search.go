package conversation

import (
	"bytes"
	"errors"
	"runtime"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/sync/errgroup"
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
		case r < utf8.RuneSelf:
		case unicode.In(r, unicode.Mn, unicode.Cf):
			return -1
		case r == '’':
			return '\''
		case r == '‐': // models write A‑17 with a hyphen that does not break, which decomposes to this one
			return '-'
		}
		return r
	}, cases.Fold().String(norm.NFKD.String(s)))
}

// searched returns the text in which a search looks.
func searched(id ID, p Party, texts ...string) string {
	if id.Key == p.Customer {
		id.Key = ""
	}
	return fold(strings.Join(append([]string{p.Customer, p.Name, id.Key, id.Mail}, texts...), "\n"))
}

// MaxWords is how many different words a search may have.
const MaxWords = 64

// A search is words that must all occur in a conversation, each in any of its messages or names.
type search [][]byte

// wordSet has a bit for each word of a search.
type wordSet uint64

// parseSearch also takes an address as mail programs copy it: "Lovelace, Ada" <ada@example.com>.
func parseSearch(s string) search {
	words := bytes.FieldsFunc([]byte(fold(s)), func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`"“”„<>,;、`, r) })
	slices.SortFunc(words, bytes.Compare)
	return slices.CompactFunc(words, bytes.Equal)
}

// Words returns how many different words a search has.
func Words(s string) int { return len(parseSearch(s)) }

// all returns the set of all words.
func (q search) all() wordSet { return 1<<len(q) - 1 }

// in returns the words that occur in a text.
func (q search) in(text []byte) (found wordSet) {
	for i, word := range q {
		if bytes.Contains(text, word) {
			found |= 1 << i
		}
	}
	return found
}

// maxScanners is how many processors one search uses at most.
const maxScanners = 4

// search returns the words that occur in each conversation. It reads all files.
func (x *Index) search(q search) (map[digest]wordSet, error) {
	if len(q) == 0 {
		return nil, nil
	}
	shares := make([]map[digest]wordSet, min(runtime.GOMAXPROCS(0), maxScanners))
	var scanners errgroup.Group
	for i := range shares {
		shares[i] = map[digest]wordSet{}
		look := func(s stored) {
			if found := q.in(s.text()); found != 0 {
				shares[i][s.facts().digest] |= found
			}
		}
		scanners.Go(func() error {
			return errors.Join(x.completions.scan(i, len(shares), look), x.records.scan(i, len(shares), look))
		})
	}
	if err := scanners.Wait(); err != nil {
		return nil, err
	}
	hits := shares[0]
	for _, share := range shares[1:] {
		for d, found := range share {
			hits[d] |= found
		}
	}
	return hits, nil
}
