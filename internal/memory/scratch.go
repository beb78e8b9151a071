package memory

import (
	"context"
	"log/slog"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Scratch is the memory of one seat for a rehearsal. Turns open it and its tools change it as they do a real one, but it has
// no way to the log. It implements turn.Memory for one turn at a time.
type Scratch struct {
	m *Memories
	s *seat
}

// NewScratch returns an empty memory for a role that has that place in its company.
func NewScratch(role company.Role, place knowledge.Job) *Scratch {
	log := slog.New(slog.DiscardHandler)
	m := &Memories{meanings: meanings{log: log}, Deps: Deps{
		Log:       log,
		Place:     func(string) (knowledge.Job, bool) { return place, true },
		ScopeMode: func(string) (events.ScopeMode, bool) { return role.MemoryScope, true },
	}}
	// It is closed, so that nothing can start a writer.
	s := &seat{Deps: m.Deps, handle: role.Handle, closed: true, used: map[events.RowID]events.RowUse{}, totals: totalRows{}}
	c := &Scratch{m, s}
	s.scratch = c
	m.seats = map[string]*seat{role.Handle: s}
	return c
}

// Rewind fills an empty scratch memory with what a turn could read of a seat on this node at a moment. It never takes what
// was forgotten since. complete is false if it has found that something else is gone too.
func (m *Memories) Rewind(ctx context.Context, into *Scratch, t *turn.Turn, at knowledge.When) (complete bool, _ error) {
	s := m.of(t.Seat)
	if s == nil {
		return false, errDown
	}
	var rows []knowledge.Row
	s.search(func(k *knowledge.Seat) { rows = k.Excerpt(into.m.turnScope(t.Caller())) })
	then, complete, err := knowledge.Rewind(rows, at, s.earlier(ctx))
	if err != nil {
		return false, err
	}
	then.Prepare()
	into.s.knows, into.s.life = *then, ctx // for the requests to the embeddings endpoint
	m.meanings.mu.Lock()
	defer m.meanings.mu.Unlock()
	into.m.meanings.endpoint, into.m.meanings.everyday = m.meanings.endpoint, m.meanings.everyday
	return complete, nil
}

// Episode returns what a seat on this node keeps of a turn. forgotten tells why it keeps nothing.
func (m *Memories) Episode(handle, workKey string) (e events.EpisodeRecorded, kept, forgotten bool) {
	if s := m.of(handle); s != nil {
		s.ask(func(k *knowledge.Seat) {
			e, kept = k.Episode(workKey)
			_, forgotten = k.Fate(events.NewRowID(events.KindEpisode, workKey))
		})
	}
	return e, kept, forgotten
}

// Has reports whether the memory has a row.
func (c *Scratch) Has(id events.RowID) (has bool) {
	c.s.ask(func(k *knowledge.Seat) { has = k.At(id) > 0 })
	return has
}

// Conversation returns the scope of a turn, and the turns of its conversation that no summary stands for.
func (c *Scratch) Conversation(t *turn.Turn) (scope string, _ []events.EpisodeRecorded) {
	r := &recollection{m: c.m, s: c.s, t: t}
	return r.Scope(), r.Episodes()
}

// Tools is Memories.Tools.
func (c *Scratch) Tools() []tool.Tool { return c.m.Tools() }

// ScopeOf is Memories.ScopeOf.
func (c *Scratch) ScopeOf(mail events.Mail) string { return c.m.ScopeOf(mail) }

// Total returns what the calls so far have counted for one of the seat's totals.
func (c *Scratch) Total(key string) events.TotalCounted { return c.m.Total(c.s.handle, key) }

// Open implements turn.Memory. From now on the memory's clock stands at the turn's beginning.
func (c *Scratch) Open(t *turn.Turn) {
	c.m.at = t.Began
	c.m.Open(t)
}

// Record implements turn.Memory.
func (c *Scratch) Record(_ context.Context, _ commands.Tenure, t turn.Turn, done events.TurnCompleted) error {
	e := episode(t, done)
	e.Origin.Scope, e.Ended = c.m.turnScope(t.Caller()).Name, c.m.at
	c.s.ask(func(k *knowledge.Seat) {
		c.store(e)
		if r := c.s.runs.of(t.Run); r != nil && r.told != nil && done.Outcome == events.OutcomeDone {
			introduced, _ := k.Introduce(t.Seat, *r.told, events.Origin{By: events.ByTurn, WorkKey: t.WorkKey, Trust: events.TrustOwn})
			c.store(introduced.Event)
		}
	})
	return nil
}

// Calling implements turn.Memory. It only counts the call for the totals of rules.
func (c *Scratch) Calling(_ context.Context, _ *turn.Turn, call events.OutsideCall, _ bool) (events.OutsideCall, error) {
	return call, c.count(c.s.totals.charging(call))
}

// Called implements turn.Memory.
func (c *Scratch) Called(_ context.Context, _ *turn.Turn, call events.CallReturned) {
	_ = c.count(c.s.totals.refunding(call)) // a refund cannot fail
}

// Returned implements turn.Memory. A rehearsal has no tenure to outlive, so it is Called.
func (c *Scratch) Returned(ctx context.Context, _ commands.Tenure, t *turn.Turn, call events.CallReturned) {
	c.Called(ctx, t, call)
}

// Unreturned implements turn.Memory. A rehearsal has no earlier tenure.
func (*Scratch) Unreturned(context.Context, commands.Tenure, string, []string) []turn.FormerCall {
	return nil
}

func (c *Scratch) count(change func() ([]events.TotalCounted, error)) error {
	if change == nil {
		return nil
	}
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	totals, err := change()
	for _, total := range totals {
		c.s.totals[total.Key] = totalRow{TotalCounted: total}
	}
	return err
}

func (c *Scratch) change(decide decision) (known bool, _ error) {
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	change, known, err := decide(&c.s.knows)
	if !known && err == nil {
		c.store(change.Event)
	}
	return known, err
}

// store adds a row behind all others. The caller holds the seat's mu.
func (c *Scratch) store(e events.Event) {
	r := events.Recorded{Event: e}
	r.Seq, r.Meta.Time = c.s.knows.UpTo()+1, c.m.at.UTC()
	c.s.knows.Apply(r)
}
