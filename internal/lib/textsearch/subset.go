package textsearch

import "slices"

// fewOf says when documents are few: the index has so many times as many.
const fewOf = 8

// narrowed returns an index in which to search among some documents. If they are few, it is a read-only one of just
// those, which shares the vocabulary of x, so that a search costs by their number. It is valid until x changes.
func (x *Index) narrowed(among []string) *Index {
	if len(among)*fewOf >= len(x.rows) {
		return x
	}
	sub := &Index{slots: make(map[string]uint32, len(among)), terms: x.terms, spellings: x.spellings, stems: x.stems, narrow: true}
	for _, id := range among {
		if slot, known := x.slots[id]; known {
			sub.origin = append(sub.origin, slot)
		}
	}
	slices.Sort(sub.origin)
	sub.origin = slices.Compact(sub.origin)
	for i, slot := range sub.origin {
		sub.slots[x.rows[slot].id] = uint32(i)
		sub.rows, sub.lengths = append(sub.rows, x.rows[slot]), append(sub.lengths, x.lengths[slot])
	}
	return sub
}

// postingsOf returns a term's postings in x. In a narrowed index it walks the shorter list and searches the longer.
func (x *Index) postingsOf(t *term) (found []posting) {
	switch {
	case !x.narrow:
		return t.postings
	case len(t.postings) < len(x.origin):
		for _, p := range t.postings {
			if i, has := slices.BinarySearch(x.origin, p.slot()); has {
				found = append(found, newPosting(uint32(i), int(p.count)))
			}
		}
	default:
		for i, slot := range x.origin {
			if at := find(t.postings, slot); at < len(t.postings) && t.postings[at].slot() == slot {
				found = append(found, newPosting(uint32(i), int(t.postings[at].count)))
			}
		}
	}
	return found
}
