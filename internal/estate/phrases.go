package estate

import (
	"hash/crc32"
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// Lengths stand in for a list of function words and for a stemmer, so that phrases work alike in most languages.
const (
	shortestWord = 3 // letters
	stemLetters  = 5
)

// phrases has a hash for each pair of neighbouring words in a text, sorted and without repeats. That takes four bytes for
// each, far less than a term of an index.
type phrases []uint32

func phrasesOf(text string) phrases {
	var all phrases
	isGap := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !unicode.IsMark(r) }

	for line := range strings.Lines(strings.ToLower(text)) {
		previous := ""
		for word := range strings.FieldsFuncSeq(line, isGap) {
			if utf8.RuneCountInString(word) < shortestWord && !strings.ContainsFunc(word, unicode.IsDigit) {
				continue
			}

			word = shorten.Runes(word, stemLetters, "")
			if previous != "" {
				all = append(all, crc32.ChecksumIEEE([]byte(previous+" "+word)))
			}
			previous = word
		}
	}
	slices.Sort(all)

	return slices.Clone(slices.Compact(all))
}

// scores says how much each of some pages has of a query's phrases. As in BM25, a phrase counts more the fewer have it.
func (query phrases) scores(pages []phrases) []float64 {
	scores := make([]float64, len(pages))
	for _, phrase := range query {
		var having []int
		for i, page := range pages {
			if _, has := slices.BinarySearch(page, phrase); has {
				having = append(having, i)
			}
		}

		for _, i := range having {
			scores[i] += math.Log(float64(len(pages)+1) / (float64(len(having)) + 0.5))
		}
	}

	return scores
}
