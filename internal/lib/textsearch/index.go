// Package textsearch searches the rows of a seat's memory without any model: by words and their
// forms, related words, names and dates. Where a model has made vectors, they join in. Hits that
// match little of the query are returned too, and marked as weak.
//
// A missed fact costs an agent more than an unrelated hit, and ordinary questions cover little of any row.
// The language of a text is not detected, because notes and questions are too short, and a wrong guess loses
// exact matches. Trigrams index only the vocabulary, since those of every row would multiply the index. The
// proximity of words is not scored, because it gained little on some sets of questions and lost on others.
// Change weights and word lists only with figures on held-out questions.
package textsearch

import (
	"cmp"
	"encoding/binary"
	"math"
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
	lengths   []float64         // by slot, in words; apart from rows, because a search reads them all
	free      []uint32          // slots without a document
	newest    []uint32          // see noteNew
	terms     map[string]*term
	numbered  []*term  // by number; nil if that is free
	unused    []uint32 // free numbers
	spellings spellings
	stems     map[string]string // terms of words that were seen lately

	narrow bool     // see narrowed
	origin []uint32 // if narrow: by slot, the document's slot in the whole index
}

type row struct {
	id     string
	at     time.Time
	terms  []byte // their numbers as varints; nil in a free slot
	vector Vector

	vectorLength float64
}

// term is an entry of the vocabulary.
type term struct {
	name     string
	number   uint32
	postings []posting // ordered by slot
	grams    int       // see spellings
	shared   int       // scratch space of spellings.similar
}

// posting says how often a term occurs in a document. Postings are most of an index, so they have no padding.
type posting struct {
	document [4]byte
	count    uint8 // saturates long after BM25 does
}

func newPosting(slot uint32, count int) posting {
	p := posting{count: uint8(min(count, math.MaxUint8))}
	binary.LittleEndian.PutUint32(p.document[:], slot)
	return p
}

func (p posting) slot() uint32 { return binary.LittleEndian.Uint32(p.document[:]) }

// Len returns the number of documents.
func (x *Index) Len() int { return len(x.slots) }

// Put adds a document, or replaces the one with the same ID and drops its vector.
func (x *Index) Put(d Document) {
	x.Remove(d.ID)
	if x.slots == nil {
		x.slots, x.terms, x.stems = map[string]uint32{}, map[string]*term{}, map[string]string{}
		x.spellings = spellings{}
	}
	slot := take(&x.rows, &x.free)
	counts, length := x.termsOf(d)
	numbers := make([]byte, 0, 1024)
	for name, count := range counts {
		t := x.term(name)
		numbers = binary.AppendUvarint(numbers, uint64(t.number))
		t.postings = slices.Insert(t.postings, find(t.postings, slot), newPosting(slot, count))
	}
	x.slots[d.ID], x.rows[slot] = slot, row{id: d.ID, at: d.At, terms: append([]byte{}, numbers...)}
	if int(slot) == len(x.lengths) {
		x.lengths = append(x.lengths, 0)
	}
	x.lengths[slot] = length
	x.noteNew(slot)
}

// term returns the term of that name, which it adds if necessary.
func (x *Index) term(name string) *term {
	if t := x.terms[name]; t != nil {
		return t
	}
	t := &term{name: name, number: take(&x.numbered, &x.unused)}
	x.terms[name], x.numbered[t.number] = t, t
	x.spellings.add(t)
	return t
}

// Remove drops a document and its vector. An unknown ID changes nothing.
func (x *Index) Remove(id string) {
	slot, known := x.slots[id]
	if !known {
		return
	}
	for numbers := x.rows[slot].terms; len(numbers) > 0; {
		number, size := binary.Uvarint(numbers)
		numbers = numbers[size:]
		t := x.numbered[number]
		at := find(t.postings, slot)
		if t.postings = slices.Delete(t.postings, at, at+1); len(t.postings) == 0 {
			delete(x.terms, t.name)
			x.spellings.remove(t)
			x.numbered[number], x.unused = nil, append(x.unused, t.number)
		}
	}
	x.rows[slot] = row{}
	x.free = append(x.free, slot)
	x.newest = slices.DeleteFunc(x.newest, func(other uint32) bool { return other == slot })
	delete(x.slots, id)
}

// take returns an unused index of a list: a free one, or else a new one.
func take[T any](list *[]T, free *[]uint32) uint32 {
	if last := len(*free) - 1; last >= 0 {
		i := (*free)[last]
		*free = (*free)[:last]
		return i
	}
	var zero T
	*list = append(*list, zero)
	return uint32(len(*list) - 1)
}

// find returns where a slot is or belongs in a list that is ordered by slot.
func find(list []posting, slot uint32) int {
	if len(list) == 0 || list[len(list)-1].slot() < slot { // as for most new documents
		return len(list)
	}
	at, _ := slices.BinarySearchFunc(list, slot, func(p posting, slot uint32) int { return cmp.Compare(p.slot(), slot) })
	return at
}
