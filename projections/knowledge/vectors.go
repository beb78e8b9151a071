package knowledge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// maxPack bounds the vectors of a pack: with 4,096 dimensions each, the broker still takes it.
const maxPack = 100

// packOf names the pack that has a row's vector. It is the same for ever, so a seat has at most 256
// packs, and a row's new vector replaces the old one.
func packOf(id events.RowID) string {
	_, key, _ := id.Split()
	return key[:2]
}

// packs has the rows of all packs by name. To work them out for each row of a seat would take long.
var packs = func() map[string]events.RowID {
	ids := map[string]events.RowID{}
	for i := range 256 {
		name := fmt.Sprintf("%02x", i)
		ids[name] = events.NewRowID(events.KindVector, name)
	}
	return ids
}()

func (s *Seat) pack(name string) (events.VectorsKept, Row) {
	r := s.rows[packs[name]]
	pack, _ := r.Event.(events.VectorsKept)
	return pack, r
}

// PackOf returns the pack that has the row's vector and the position of its newest version, 0 for
// none.
func (s *Seat) PackOf(id events.RowID) (events.RowID, uint64) {
	_, r := s.pack(packOf(id))
	return r.ID, r.Seq
}

// current says whether v belongs to the row as it is now.
func (s *Seat) current(id events.RowID, v events.RowVector) bool {
	r, there := s.Row(id)
	return there && r.Seq == v.Of
}

// mean tells the index what a row means.
func (s *Seat) mean(id events.RowID) {
	pack, _ := s.pack(packOf(id))
	if v, has := pack.Vectors[id]; has && s.current(id, v) {
		s.index.PutVector(string(id), textsearch.Vector{Model: pack.Model, Values: v.Values})
	}
}

// Lacking lists the notes, episodes and skills that need a vector of a model. Those of one pack
// are together.
func (s *Seat) Lacking(m events.EmbeddingModel) []events.RowID {
	var ids []events.RowID
	for _, r := range s.rows {
		if s.lacks(r, m) {
			ids = append(ids, r.ID)
		}
	}
	slices.SortFunc(ids, func(a, b events.RowID) int { return cmp.Or(cmp.Compare(packOf(a), packOf(b)), cmp.Compare(a, b)) })
	return ids
}

func (s *Seat) lacks(r Row, m events.EmbeddingModel) bool {
	if kind := r.Kind(); r.Forgotten() || kind != events.KindNote && kind != events.KindEpisode && kind != events.KindSkill {
		return false
	}
	pack, _ := s.pack(packOf(r.ID))
	if same(pack.EmbeddingModel, m) {
		if pack.Vectors[r.ID].Of == r.Seq || len(pack.Vectors) >= maxPack {
			return false
		}
	} else if len(pack.Vectors) > 0 && !m.Since.After(pack.Since) {
		return false
	}
	text, _ := r.Says()
	return strings.TrimSpace(text) != ""
}

func same(a, b events.EmbeddingModel) bool { return a.Model == b.Model && a.Width == b.Width }

// KeepVectors decides which pack to write next, so that rows get these vectors. known means that they
// have them, or no longer need them.
func (s *Seat) KeepVectors(handle string, m events.EmbeddingModel, vectors map[events.RowID]events.RowVector) (c Change, known bool, err error) {
	for id, v := range vectors {
		if s.current(id, v) && s.lacks(s.rows[id], m) {
			return s.repack(handle, packOf(id), m, vectors), false, nil
		}
	}
	return c, true, nil
}

// DropVectors decides which pack to write next, so that none has vectors of rows that are gone or have
// changed. known means that none has.
func (s *Seat) DropVectors(handle string) (c Change, known bool, err error) {
	if !s.loose {
		return c, true, nil
	}
	for _, r := range s.rows {
		pack, _ := r.Event.(events.VectorsKept)
		for id, v := range pack.Vectors {
			if !s.current(id, v) {
				return s.repack(handle, pack.Pack, pack.EmbeddingModel, nil), false, nil
			}
		}
	}
	s.loose = false
	return c, true, nil
}

// repack writes a pack anew: what it has of the model, and what belongs there of the new vectors.
func (s *Seat) repack(handle, name string, m events.EmbeddingModel, vectors map[events.RowID]events.RowVector) Change {
	old, _ := s.pack(name)
	origin := events.Origin{By: events.ByLearning, Trust: events.TrustOwn}
	e := events.VectorsKept{RowBody: s.body(handle, events.KindVector, name, origin), Pack: name, EmbeddingModel: m, Vectors: map[events.RowID]events.RowVector{}}
	if same(old.EmbeddingModel, m) {
		if old.Since.After(m.Since) {
			e.Since = old.Since
		}
		for id, v := range old.Vectors {
			if s.current(id, v) {
				e.Vectors[id] = v
			}
		}
	}
	for id, v := range vectors {
		if packOf(id) == name && s.current(id, v) && len(e.Vectors) < maxPack {
			e.Vectors[id] = v
		}
	}
	return Change{Event: e, Fenced: true}
}
