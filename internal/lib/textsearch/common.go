package textsearch

import (
	"slices"
)

// A word that most documents have says next to nothing, and scoring it would make each search cost by the size of the
// index. So in SearchExcept it only adds to the documents that a rarer word has found, and to the newest.
const (
	commonAbove = 1000 // documents with the word; fewer are cheap to score
	maxNewest   = 256
)

// noteNew keeps the slots of the newest documents, the oldest of them first.
func (x *Index) noteNew(slot uint32) {
	at := len(x.newest)
	for at > 0 && x.rows[x.newest[at-1]].at.After(x.rows[slot].at) {
		at--
	}
	if x.newest = slices.Insert(x.newest, at, slot); len(x.newest) > maxNewest {
		x.newest = x.newest[1:]
	}
}

// isCommon reports whether a word that so many documents have is common.
func (s *search) isCommon(frequency int) bool {
	return s.nearlyAll && frequency > commonAbove && 2*frequency > s.documents
}

// chooseCandidates lists the documents to which common words add, once the others are looked up.
func (s *search) chooseCandidates() {
	s.candidates = append(s.candidates[:0], s.newest...)
	for _, g := range s.gains {
		s.candidates = append(s.candidates, g.slot)
	}
	slices.Sort(s.candidates)
	s.candidates = slices.Compact(s.candidates)
}

// ofCandidates returns those of a term's postings. The result is valid until the next call.
func (s *search) ofCandidates(postings []posting) []posting {
	s.chosen = s.chosen[:0]
	for _, slot := range s.candidates {
		if len(postings) > 0 && postings[0].slot() < slot {
			postings = postings[find(postings, slot):]
		}
		if len(postings) > 0 && postings[0].slot() == slot {
			s.chosen, postings = append(s.chosen, postings[0]), postings[1:]
		}
	}
	return s.chosen
}

// frequencyExcept is frequency for a search that leaves out few documents.
func (s *search) frequencyExcept(t *term) int {
	n := len(t.postings)
	for _, slot := range s.except {
		if at := find(t.postings, slot); at < len(t.postings) && t.postings[at].slot() == slot {
			n--
		}
	}
	return n
}
