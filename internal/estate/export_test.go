package estate

import (
	"fmt"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

var (
	ErrNotLevel = errNotLevel
	ExtendChain = (*Service).extendChain
)

// EndObjectGrace lets the collector take objects of any age.
func (s *Service) EndObjectGrace() { s.replica.Load().update(func() { s.ObjectGrace = 0 }) }

// Floor describes the lower of the age term and a copy's term.
func Floor(age, generation uint64, c records.CopyStatus) string {
	t := lowest(append([]term{{name: heldByAge, position: age}}, copyTerms([]records.CopyStatus{c}, generation)...))
	return fmt.Sprint(t.name, " ", t.position)
}

var (
	PassageOf = passageOf
	Excerpt   = excerpt
	EarlierOf = earlierOf
)

// Index is a copy's search index.
type Index struct {
	searchIndex
	stored map[string]records.Record
}

func NewIndex() *Index {
	x := &Index{stored: map[string]records.Record{}}
	x.reset()
	return x
}

func (x *Index) Put(r records.Record) {
	x.put(r)
	x.stored[r.ID] = r
}

// Passages returns what a turn opens with if the folder is too large to be passed whole.
func (x *Index) Passages(query string, earlier []records.Exchange) []records.Passage {
	q := records.Request{Query: query, Earlier: earlierOf(earlier)}
	c := choice{hits: x.find(q, query, textsearch.Vector{}, openingPages), subject: x.subjectPages(q, nil)}
	all, _ := c.passages(q, func(path string) (records.Record, error) { return x.stored[path], nil })

	return all
}

// Find returns the paths of the best records.
func (x *Index) Find(query string, limit int) (paths []string) {
	for _, hit := range x.words.search(query, textsearch.Vector{}, limit, func(records.Key) bool { return true }) {
		paths = append(paths, keyOf(hit.ID).ID)
	}
	return paths
}

func (x *Index) Pieces() int { return x.words.pieces.Len() }
