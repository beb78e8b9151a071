// Package memory keeps what each seat remembers on the node that holds it. Read it in this order:
//
//   - part.go, openings.go and preload.go: the memory comes up with the seat, whole, and ends with its tenure.
//   - warm.go: it is prepared on the node to which the seat is handed.
//   - unreadable.go: rows that cannot be decoded.
//   - swapped.go: the stream of memories was restored or recreated alone.
//   - seat.go, write.go and group.go: one seat's memory, and how it changes.
//   - turns.go, runs.go, render.go and introduce.go: what a turn begins with, and what is remembered of it.
//   - scope.go: which part of the memory a turn uses.
//   - tools.go: what agents can ask.
//   - calls.go and late_calls.go: calls that reach outside are on record before they are made.
//   - ask.go, ask_wire.go and acts.go: what people can ask and change, on any node.
//   - scratch.go: a copy for rehearsals, which writes nothing.
//   - erase.go: the memory follows the erasure of a customer.
//   - reflect.go: a seat looks back at its turns.
//   - think.go: what a language model does for memories.
//   - learn.go, drop.go and wall.go: how the memory stays bounded.
//   - meanings.go and vectors.go: searching by meaning, with an embeddings endpoint.
package memory

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Deps are what the memories of a node depend on.
type Deps struct {
	Subjects events.Subjects
	Shell    *commands.Shell
	Rows     *broker.Memories
	// Place returns a seat's place in the company. If it is nil, seats are not told theirs.
	Place func(handle string) (p knowledge.Job, known bool)
	// Revision, if not nil, returns a number that changes whenever an answer of Place may.
	Revision func() uint64
	// Served returns the epoch of the last tenure that ran turns and is older than the epoch before, as far as this
	// node has read the log. It returns 0 if there is none.
	Served func(handle string, before uint64) uint64
	// GiveBack begins to give the seat up. Its next tenure, here or elsewhere, reads the memory anew.
	GiveBack func(handle string)
	// Reflects reports whether the seat's agent looks back at its turns. If it is nil, none does.
	Reflects func(handle string) bool
	// NoReflection, if not nil, reports whether the role has turned reflection off. No model then summarizes its turns either.
	NoReflection func(handle string) bool
	// ScopeMode returns how a seat's memory is divided. If it is nil, all have the default.
	ScopeMode func(handle string) (mode events.ScopeMode, known bool)
	// IsRole reports whether the company has an agent or a person with that handle. If it is nil, it has none.
	IsRole func(handle string) bool
	Log    *slog.Logger
	// Embeddings turns texts into vectors. If it is nil, searches go by words alone.
	Embeddings *llm.Embeddings
	// Chat is a language model that looks back for seats and words summaries. If it is nil, seats
	// look back only if their own agents do.
	Chat *llm.Chat
	// Models, if it is not nil, returns the models that word a seat's summaries in place of Chat, or nil.
	Models func(handle string) *provider.Chain
	// Meter counts what learning passes spend; nil: nothing does.
	Meter *meter.Meter
	// Now reads clocks that cannot be set, to notice when the wall clock was.
	Now clock.Source
	// ForgetJobs, if not nil, erases the ended jobs of the turn on some mail, and describes those that remain.
	ForgetJobs func(ctx context.Context, handle string, mail []string) (copies []string, err error)
	// Erasing, if not nil, reports whether an erasure that is under way has found that mail. It must not block.
	// Set it before the node runs.
	Erasing func(handle, id string) bool
}

// Memories has the memory of each seat that this node holds. It is a part of the seat. The rows are in
// RAM only and go when the tenure ends, so a node never answers from what it once knew.
type Memories struct {
	Deps
	// ForgotTurn are called after a person has had one turn forgotten, to erase copies early. They may miss a turn,
	// so turn.Recollection decides what is shown. Set them before the node runs.
	ForgotTurn []func(context.Context, events.EpisodeRecorded)
	// EraseRecord, if not nil, erases the steps of a turn that a forgotten row comes from.
	EraseRecord func(ctx context.Context, handle, workKey string) error
	// Forgotten, if not nil, returns what makes the digest that a person's tombstone keeps of its row's scope.
	Forgotten func(context.Context) (func(scope string) string, error)
	openings  *openings
	meanings  meanings

	preloaded sync.Map // *takeover by commands.Tenure

	mu       sync.Mutex // guards what follows
	seats    map[string]*seat
	warm     map[string]*copied // prepared for handoffs
	erasures int                // see DropWarm

	due       chan struct{} // see Learn
	overgrown chan struct{} // see grew
	began     moment
	at        time.Time // the time of a Scratch; zero for the wall clock
}

// present returns the time at which tools work.
func (m *Memories) present() time.Time {
	if m.at.IsZero() {
		return time.Now()
	}
	return m.at
}

// New returns the memories of a node that holds no seat yet.
func New(d Deps) *Memories {
	return &Memories{
		Deps: d, openings: newOpenings(d.Shell), meanings: meanings{endpoint: d.Embeddings, began: time.Now(), log: d.Log},
		seats: map[string]*seat{}, warm: map[string]*copied{}, due: make(chan struct{}, 1), overgrown: make(chan struct{}, 1), began: d.moment(),
	}
}

// Name implements component.Part.
func (m *Memories) Name() string { return "memory" }

// Up implements component.Part. It takes the memory over, which fences the previous holder, and then reads
// all rows. An error refuses the seat: no turn begins with half a memory.
func (m *Memories) Up(ctx context.Context, held component.Held) error {
	handle := held.Tenure.Lease.ID
	t := m.takeOver(ctx, held.Tenure)
	s, err := t.seat, t.err
	if err != nil {
		return err
	}
	if !s.fence.First && time.Since(t.read) > preloadFresh {
		if t.rows, err = m.read(ctx, s); err != nil {
			return fmt.Errorf("read what %s remembers: %w", handle, err)
		}
	}
	vectors, err := s.hydrate(t.rows)
	if err != nil {
		return err
	}
	m.mu.Lock()
	m.seats[handle] = s
	m.mu.Unlock()
	s.writer.Go(func() {
		s.takeVectors(vectors)
		s.finishForgetting()
	})
	return nil
}

// flushFor bounds how long a release waits for what is not written yet.
const flushFor = 10 * time.Second

// Down implements component.Part. It logs the changes that the broker does not take in time, and gives them
// up: they must not hold up a release.
func (m *Memories) Down(ctx context.Context, handle string, mode component.Mode) error {
	s := m.of(handle)
	if s == nil {
		return nil
	}
	if mode == component.Voluntary {
		s.flush(ctx)
	}
	s.close()
	ctx, cancel := context.WithTimeout(ctx, announceFor)
	defer cancel()
	if mode == component.Fenced {
		m.announceRecent(ctx, s)
	}
	m.remindNext(ctx, s)
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.seats, handle)
	return nil
}

// Close ends the memories of seats that could not be released, and waits for what they write.
func (m *Memories) Close() {
	for _, s := range m.all() {
		s.close()
	}
}

// of returns the memory of a seat that this node holds, else nil.
func (m *Memories) of(handle string) *seat {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seats[handle]
}

// writeEvery is how often use counts are written and new rows get their vectors. A crash loses no more
// than that of either.
const writeEvery = 30 * time.Second

// Run writes use counts, gives new rows their vectors, drops the records of calls of finished work, and looks
// through the memories when that is due, until ctx ends.
func (m *Memories) Run(ctx context.Context) error {
	var beside sync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { m.learning(ctx) })
	beside.Go(func() { m.filling(ctx) })
	tick := time.NewTicker(writeEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
		for _, s := range m.all() {
			if s.flowing() {
				s.writeUse()
				s.dropVectors()
			}
		}
		m.finishCalls(ctx)
	}
}
