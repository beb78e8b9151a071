// Package recall searches the rows of a seat's memory without any model: by words and their
// forms, related words, names and dates. Where a model has made vectors, they join in. Hits that
// match little of the query are returned too, and marked as weak.
package recall

import (
	"cmp"
	"slices"
	"time"
)

// Document is one row of a seat's memory as the search sees it.
type Document struct {
	ID    string
	Text  string
	About []string  // names and handles of whom or what it concerns
	At    time.Time // when it was learned: queries may name its month or year
}

// Index finds documents by their words. The zero value is empty and ready to use.
// It is not safe for concurrent use.
type Index struct {
	slots     map[string]uint32 // by document ID
	rows      []row             // by slot
	free      []uint32          // slots without a document
	terms     map[string]*term
	spellings spellings
	stems     map[string]string // terms of words that were seen lately
}

type row struct {
	id     string
	at     time.Time
	length float64 // in words
	terms  []*term // nil in a free slot
	vector Vector

	vectorLength float64
}

// term is an entry of the vocabulary.
type term struct {
	name     string
	postings []posting // ordered by slot
	grams    int       // see spellings
	shared   int       // scratch space of spellings.similar
}

// posting says how often a term occurs in a document.
type posting struct {
	slot  uint32
	count float32
}

// Len returns the number of documents.
func (x *Index) Len() int { return len(x.slots) }

// Put adds a document, or replaces the one with the same ID and drops its vector.
func (x *Index) Put(d Document) {
	x.Remove(d.ID)
	if x.slots == nil {
		x.slots, x.terms, x.stems = map[string]uint32{}, map[string]*term{}, map[string]string{}
		x.spellings = spellings{}
	}
	slot := x.take()
	counts, length := x.termsOf(d)
	r := row{id: d.ID, at: d.At, length: length, terms: make([]*term, 0, len(counts))}
	for name, count := range counts {
		t := x.terms[name]
		if t == nil {
			t = &term{name: name}
			x.terms[name] = t
			x.spellings.add(t)
		}
		r.terms = append(r.terms, t)
		at, _ := find(t.postings, slot)
		t.postings = slices.Insert(t.postings, at, posting{slot, count})
	}
	x.slots[d.ID], x.rows[slot] = slot, r
}

// Remove drops a document and its vector. An unknown ID changes nothing.
func (x *Index) Remove(id string) {
	slot, known := x.slots[id]
	if !known {
		return
	}
	for _, t := range x.rows[slot].terms {
		at, _ := find(t.postings, slot)
		if t.postings = slices.Delete(t.postings, at, at+1); len(t.postings) == 0 {
			delete(x.terms, t.name)
			x.spellings.remove(t)
		}
	}
	x.rows[slot] = row{}
	x.free = append(x.free, slot)
	delete(x.slots, id)
}

// take returns a slot that no document uses.
func (x *Index) take() uint32 {
	if last := len(x.free) - 1; last >= 0 {
		slot := x.free[last]
		x.free = x.free[:last]
		return slot
	}
	x.rows = append(x.rows, row{})
	return uint32(len(x.rows) - 1)
}

// find looks for a slot in a list that is ordered by slot.
func find(list []posting, slot uint32) (at int, found bool) {
	return slices.BinarySearchFunc(list, slot, func(p posting, slot uint32) int { return cmp.Compare(p.slot, slot) })
}
