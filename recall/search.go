package recall

import (
	"cmp"
	"math"
	"slices"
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
	kept       []bool // by slot
	documents  int
	meanLength float64
	sums       []gain   // by slot; zero between uses
	touched    []uint32 // the slots of sums that are in use
}

// Search returns at most limit documents that keep accepts, the best first and the newest first
// among equals. A nil keep accepts all. The query may be a whole mail. One shared word makes a hit.
func (x *Index) Search(query string, limit int, keep func(id string) bool) []Hit {
	return x.SearchWith(query, Vector{}, limit, keep)
}

func (x *Index) newSearch(text string, keep func(id string) bool) *search {
	s := &search{Index: x, kept: make([]bool, len(x.rows))}
	length := 0.0
	for slot := range x.rows {
		if r := &x.rows[slot]; r.terms != nil && (keep == nil || keep(r.id)) {
			s.kept[slot] = true
			s.documents++
			length += r.length
		}
	}
	if s.documents > 0 {
		s.query, s.meanLength, s.sums = x.parse(text), max(1, length/float64(s.documents)), make([]gain, len(x.rows))
	}
	return s
}

// byWords scores the documents that match a word. A mail asks in one sentence and chats in the
// others, so a document's best sentence counts for more than words scattered over all of them.
func (s *search) byWords() []match {
	found := make([]match, len(s.rows))
	for _, w := range s.words {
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
			m := &found[sum.slot]
			m.slot, m.score = sum.slot, max(m.score, boost*sum.score)
			m.strong = m.strong || sum.cover >= strongCover*weight
		})
	}
	for _, w := range s.words {
		for _, g := range w.gains {
			found[g.slot].score += ofWhole * g.score
		}
	}
	return slices.DeleteFunc(found, func(m match) bool { return m.score == 0 })
}

func (s sentence) weight() (sum float64) {
	for _, w := range s.words {
		sum += w.weight
	}
	return sum
}

// lookUp scores one word by BM25. Of the terms that can stand for it, the best in each document
// counts, and none counts as rarer than the word itself.
func (s *search) lookUp(w *word) {
	exact, frequency := append(dateTerms(plain(w.text)), w.stem), 0
	for _, name := range exact {
		frequency = max(frequency, s.frequency(s.terms[name]))
	}
	w.weight = w.prior * s.idf(max(frequency, 1))
	add := func(t *term, factor float64) {
		n := s.frequency(t)
		if n == 0 {
			return
		}
		weight := factor * w.prior * s.idf(max(frequency, n))
		for _, p := range t.postings {
			if s.kept[p.slot()] {
				count, sum := float64(p.count), s.sum(p.slot())
				long := 1 - byLength + byLength*s.rows[p.slot()].length/s.meanLength
				sum.score, sum.cover = max(sum.score, weight*count*(saturation+1)/(count+saturation*long)), max(sum.cover, weight)
			}
		}
	}
	for _, name := range exact {
		add(s.terms[name], 1)
	}
	for _, name := range relations()[w.stem] {
		add(s.terms[name], ofRelated)
	}
	s.spellings.similar(w.stem, add)
	w.gains = make([]gain, 0, len(s.touched))
	s.drain(func(sum gain) { w.gains = append(w.gains, sum) })
}

// frequency counts the searched documents that have a term, which may be nil.
func (s *search) frequency(t *term) (n int) {
	if t == nil {
		return 0
	}
	for _, p := range t.postings {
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
		sum.slot, s.touched = slot, append(s.touched, slot)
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
	rank := make([]int32, len(s.rows)) // by slot, from 1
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
	for _, m := range slices.Backward(matches) { // later slots are mostly newer, and win ties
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
