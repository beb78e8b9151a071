package memory

import (
	"math"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// recollection implements runner.Recollection.
type recollection struct {
	m *Memories
	s *seat
	t *turn.Turn

	omitted []events.RowID // nil unless the agent reads the conversation in another way
}

func (r *recollection) Scope() string { return r.m.turnScope(r.t.Caller()).Name }

func (r *recollection) Episodes() (all []events.EpisodeRecorded) {
	scope := r.m.turnScope(r.t.Caller())
	r.s.search(func(k *knowledge.Seat) {
		for _, row := range slices.Backward(k.In(scope).Conversation(r.t.Conversation(), math.MaxInt)) {
			if e := row.Event.(events.EpisodeRecorded); e.Summary == nil {
				all = append(all, e)
			}
		}
	})
	return all
}

func (r *recollection) Keeps(workKey string) (kept bool) {
	r.s.ask(func(k *knowledge.Seat) { kept, _ = k.Fate(events.NewRowID(events.KindEpisode, workKey)) })
	return kept
}

func (r *recollection) Forgot(workKey string) (forgotten bool) {
	r.s.ask(func(k *knowledge.Seat) { _, forgotten = k.Fate(events.NewRowID(events.KindEpisode, workKey)) })
	return forgotten
}

func (r *recollection) Omit(workKeys []string) {
	r.omitted = make([]events.RowID, len(workKeys))
	for i, key := range workKeys {
		r.omitted[i] = events.NewRowID(events.KindEpisode, key)
	}
}
