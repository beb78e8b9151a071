package textsearch_test

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/arabic"
	"github.com/blevesearch/snowballstem/english"
	"github.com/blevesearch/snowballstem/german"
	"github.com/blevesearch/snowballstem/romanian"
	"github.com/blevesearch/snowballstem/russian"
	"github.com/blevesearch/snowballstem/spanish"
	"github.com/blevesearch/snowballstem/turkish"

	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// bm25 is the baseline: textbook BM25 (k1 1.2, b 0.75) that is told the language of its texts.
type bm25 struct {
	stem      func(*snowballstem.Env) bool // nil if Snowball lacks the language
	documents []textsearch.Document
	counts    map[string]map[int]float64 // by term and document
	lengths   []float64
	mean      float64
}

var stemmers = map[string]func(*snowballstem.Env) bool{
	".ar": arabic.Stem, ".de": german.Stem, ".en": english.Stem, ".es": spanish.Stem, ".ro": romanian.Stem, ".ru": russian.Stem, ".tr": turkish.Stem,
}

var baselineWords = regexp.MustCompile(`\p{Han}|[^\p{Han}\pP\pZ\pS\pC]+(?:'\pL+)?`)

func newBM25(language string, documents []textsearch.Document) *bm25 {
	b := &bm25{stem: stemmers[language], documents: documents, counts: map[string]map[int]float64{}}
	for i, d := range documents {
		terms := b.terms(d.Text+" "+strings.Join(d.About, " "), nil)
		for _, term := range terms {
			if b.counts[term] == nil {
				b.counts[term] = map[int]float64{}
			}
			b.counts[term][i]++
		}
		b.lengths = append(b.lengths, float64(len(terms)))
		b.mean += b.lengths[i] / float64(len(documents))
	}
	return b
}

func (b *bm25) terms(text string, skip map[string]bool) (terms []string) {
	for _, word := range baselineWords.FindAllString(strings.ToLower(text), -1) {
		env := snowballstem.NewEnv(word)
		if b.stem != nil {
			b.stem(env)
		}
		if !skip[word] {
			terms = append(terms, env.Current())
		}
	}
	return terms
}

func (b *bm25) search(query string, limit int, skip map[string]bool) []textsearch.Hit {
	hits := make([]textsearch.Hit, len(b.documents))
	for _, term := range slices.Compact(slices.Sorted(slices.Values(b.terms(query, skip)))) {
		n := float64(len(b.counts[term]))
		idf := math.Log(1 + (float64(len(b.documents))-n+0.5)/(n+0.5))
		for i, tf := range b.counts[term] {
			hits[i].ID = b.documents[i].ID
			hits[i].Score += idf * tf * 2.2 / (tf + 1.2*(0.25+0.75*b.lengths[i]/b.mean))
		}
	}
	hits = slices.DeleteFunc(hits, func(h textsearch.Hit) bool { return h.Score == 0 })
	slices.SortFunc(hits, func(a, b textsearch.Hit) int { return cmp.Compare(b.Score, a.Score) })
	return hits[:min(limit, len(hits))]
}
