package textsearch

import (
	"cmp"
	"math"
	"slices"
	"sync"
)

// Hit is a document that was found.
type Hit struct {
	ID    string
	Score float64  // compares the hits of one answer, not of two
	Why   []string // the words of the query that matched, and "meaning" if its vector did
	Weak  bool     // it matches little of the query, and may be unrelated
}

// maxWhy bounds the words that a hit lists.
const maxWhy = 64

// match is a document that a query found.
type match struct {
	slot   uint32
	strong bool
	near   bool // its vector matched
	score  float64
}

// gain is what one word of a query adds to a document.
type gain struct {
	slot  uint32
	score float64
	cover float64 // the part of the word's weight that the document satisfies
}

// search is one query over some of the documents. The others do not even count in its
// statistics, so an answer reveals nothing about them.
type search struct {
	*Index
	query
	scratch
	documents  int
	meanLength float64
	nearlyAll  bool // it is of all documents but those of except
	except     []uint32
}

// scratch is the part of a search that is as large as the index. Each turn searches, so it is reused.
type scratch struct {
	kept    []bool   // by slot
	sums    []gain   // by slot; zero between uses
	touched []uint32 // the slots of sums that are in use
	rank    []int32  // by slot, the position in a list of matches, from 1; zero between uses
	found   []match
	gains   []gain // of all words

	candidates []uint32 // see chooseCandidates
	chosen     []posting
}

var searches = sync.Pool{New: func() any { return new(search) }}

// zeroed returns n zero values, in the memory of s if that has room.
func zeroed[T any](s []T, n int) []T {
	s = slices.Grow(s[:0], n)[:n]
	clear(s)
	return s
}

// resized is zeroed for an s that is zero up to its capacity, so that it need not be cleared.
func resized[T any](s []T, n int) []T { return slices.Grow(s[:0], n)[:n] }

// Search returns at most limit documents that keep accepts, the best first and the newest first
// among equals. A nil keep accepts all. The query may be a whole mail. One shared word makes a hit.
func (x *Index) Search(query string, limit int, keep func(id string) bool) []Hit {
	return x.SearchWith(query, Vector{}, limit, keep)
}

// SearchExcept is SearchWith over all documents but some. It is faster where those are few. A word that over
// 1,000 documents and most of them have finds by itself only the newest.
func (x *Index) SearchExcept(query string, vector Vector, limit int, except []string) []Hit {
	s := x.newSearch()
	s.nearlyAll = true
	for _, id := range except {
		if slot, known := x.slots[id]; known && s.kept[slot] {
			s.kept[slot], s.except = false, append(s.except, slot)
		}
	}
	return s.run(query, vector, limit)
}

// SearchAmong is SearchWith over some documents. It is faster where those are few.
func (x *Index) SearchAmong(query string, vector Vector, limit int, among []string) []Hit {
	x = x.narrowed(among)
	s := x.newSearch()
	clear(s.kept)
	for _, id := range among {
		if slot, known := x.slots[id]; known {
			s.kept[slot] = true
		}
	}
	return s.run(query, vector, limit)
}

// newSearch begins a search of all documents.
func (x *Index) newSearch() *search {
	s := searches.Get().(*search)
	s.Index, s.kept = x, zeroed(s.kept, len(x.rows))
	for slot := range s.kept {
		s.kept[slot] = true
	}
	for _, slot := range x.free {
		s.kept[slot] = false
	}
	return s
}

// run answers the query and ends the search.
func (s *search) run(text string, vector Vector, limit int) (hits []Hit) {
	length := 0.0
	for slot, kept := range s.kept {
		if kept {
			s.documents++
			length += s.lengths[slot]
		}
	}
	if s.documents > 0 {
		s.query, s.meanLength = s.parse(text), max(1, length/float64(s.documents))
		s.sums = resized(s.sums, len(s.rows))
		s.rank = resized(s.rank, len(s.rows))
		s.gains = s.gains[:0]

		matches := s.byWords()
		if len(vector.Values) > 0 {
			matches = s.fuse(matches, s.byMeaning(vector, s.kept))
		}
		hits = s.hits(matches, limit)
	}
	*s = search{scratch: s.scratch}
	searches.Put(s)
	return hits
}

// byWords scores the documents that match a word. A mail asks in one sentence and chats in the
// others, so a document's best sentence counts for more than words scattered over all of them.
func (s *search) byWords() []match {
	s.found = s.found[:0]
	var common []*word
	for _, w := range s.words {
		if s.weigh(w); s.isCommon(w.frequency) {
			common = append(common, w)
		} else {
			s.lookUp(w)
		}
	}
	if len(common) > 0 {
		s.chooseCandidates()
	}
	for _, w := range common {
		s.lookUp(w)
	}
	heaviest := 0.0
	for _, sentence := range s.sentences {
		heaviest = max(heaviest, sentence.weight())
	}
	for _, sentence := range s.sentences {
		for _, w := range sentence.words {
			for _, g := range w.gains {
				sum := s.sum(g.slot)
				sum.score, sum.cover = sum.score+g.score, sum.cover+g.cover
			}
		}
		weight, boost := max(sentence.weight(), heaviest/2), 1.0 // to cover "Hello!" is no feat
		if sentence.asks {
			boost = ofQuestion
		}
		s.drain(func(sum gain) {
			m := s.match(sum.slot)
			m.score = max(m.score, boost*sum.score)
			m.strong = m.strong || sum.cover >= strongCover*weight
		})
	}
	for _, w := range s.words {
		for _, g := range w.gains {
			s.match(g.slot).score += ofWhole * g.score
		}
	}

	s.unrank(s.found)

	return s.found
}

// match returns a document's entry in found, which it adds if necessary. The pointer is valid until the next call.
func (s *search) match(slot uint32) *match {
	if s.rank[slot] == 0 {
		s.found = append(s.found, match{slot: slot})
		s.rank[slot] = int32(len(s.found))
	}
	return &s.found[s.rank[slot]-1]
}

// unrank ends a use of rank.
func (s *search) unrank(matches []match) {
	for _, m := range matches {
		s.rank[m.slot] = 0
	}
}

func (s sentence) weight() (sum float64) {
	for _, w := range s.words {
		sum += w.weight
	}
	return sum
}

// exact returns the terms that are the word itself.
func (w *word) exact() []string { return append(dateTerms(plain(w.text)), w.stem) }

func (s *search) weigh(w *word) {
	for _, name := range w.exact() {
		w.frequency = max(w.frequency, s.frequency(s.terms[name]))
	}
	w.weight = w.prior * s.idf(max(w.frequency, 1))
}

// lookUp scores one word by BM25. Of the terms that can stand for it, the best in each document
// counts, and none counts as rarer than the word itself.
func (s *search) lookUp(w *word) {
	add := func(t *term, factor float64) {
		n := s.frequency(t)
		if n == 0 {
			return
		}
		weight, postings := factor*w.prior*s.idf(max(w.frequency, n)), s.postingsOf(t)
		if s.isCommon(w.frequency) {
			postings = s.ofCandidates(postings)
		}
		for _, p := range postings {
			if s.kept[p.slot()] {
				count, sum := float64(p.count), s.sum(p.slot())
				long := 1 - byLength + byLength*s.lengths[p.slot()]/s.meanLength
				sum.score, sum.cover = max(sum.score, weight*count*(saturation+1)/(count+saturation*long)), max(sum.cover, weight)
			}
		}
	}
	for _, name := range w.exact() {
		add(s.terms[name], 1)
	}
	for _, name := range relations()[w.stem] {
		add(s.terms[name], ofRelated)
	}
	s.spellings.similar(w.stem, add)
	first := len(s.gains)
	s.drain(func(sum gain) { s.gains = append(s.gains, sum) })
	w.gains = s.gains[first:]
}

// frequency counts the searched documents that have a term, which may be nil.
func (s *search) frequency(t *term) (n int) {
	if t == nil {
		return 0
	}
	if s.nearlyAll && len(s.except)*fewOf < len(t.postings) {
		return s.frequencyExcept(t)
	}
	for _, p := range s.postingsOf(t) {
		if s.kept[p.slot()] {
			n++
		}
	}
	return n
}

// idf is BM25's weight of a term that n documents have.
func (s *search) idf(n int) float64 {
	return math.Log(1 + (float64(s.documents-n)+0.5)/(float64(n)+0.5))
}

// sum returns the accumulator of a document. The caller must add a positive score.
func (s *search) sum(slot uint32) *gain {
	sum := &s.sums[slot]
	if sum.score == 0 {
		sum.slot = slot
		s.touched = append(s.touched, slot)
	}
	return sum
}

// drain hands out the accumulators that are in use, and resets them.
func (s *search) drain(each func(gain)) {
	for _, slot := range s.touched {
		each(s.sums[slot])
		s.sums[slot] = gain{}
	}
	s.touched = s.touched[:0]
}

// hits returns the best matches, and says why each was found.
func (s *search) hits(matches []match, limit int) (hits []Hit) {
	matches = s.best(matches, limit)
	defer s.unrank(matches)

	rank := s.rank
	for _, m := range matches {
		hits = append(hits, Hit{ID: s.rows[m.slot].id, Score: m.score, Weak: !m.strong && !m.near})
		rank[m.slot] = int32(len(hits))
	}
	for _, w := range s.words {
		for _, g := range w.gains {
			if i := rank[g.slot] - 1; i >= 0 && len(hits[i].Why) < maxWhy {
				hits[i].Why = append(hits[i].Why, w.text)
			}
		}
	}
	for i, m := range matches {
		if m.near {
			hits[i].Why = append(hits[i].Why, Meaning)
		}
	}
	return hits
}

// best returns the first matches in order. Most documents match some word, so it avoids sorting all.
func (x *Index) best(matches []match, limit int) []match {
	if limit <= 0 {
		return nil
	}
	var top []match
	for _, m := range slices.Backward(matches) { // later matches are mostly newer, and win ties
		if len(top) == limit && x.order(m, top[limit-1]) > 0 {
			continue
		}
		at, _ := slices.BinarySearchFunc(top, m, x.order)
		top = slices.Insert(top[:min(len(top), limit-1)], at, m)
	}
	return top
}

// order puts the best match first, and the newest among equals.
func (x *Index) order(a, b match) int {
	if a.score != b.score {
		return cmp.Compare(b.score, a.score)
	}
	first, second := &x.rows[a.slot], &x.rows[b.slot]
	if newer := second.at.Compare(first.at); newer != 0 {
		return newer
	}
	return cmp.Compare(first.id, second.id)
}
