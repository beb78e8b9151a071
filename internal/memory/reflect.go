package memory

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// reflectionDue is what mail of type events.ReflectionDue says. It waits in the seat's reflect mailbox
// for the node that holds the seat (M9).
type reflectionDue struct {
	// Since is the position behind which the turns are that the seat's agent has not looked back at.
	Since uint64 `json:"since,omitempty"`
	// Late are rows that a former holder wrote after it had lost the seat.
	Late []events.RowID `json:"late,omitempty"`
	// Alike are turns to look back at instead: the same work, several times.
	Alike []events.RowID `json:"alike,omitempty"`
}

// Limits of one look back.
const (
	maxNamed = 100 // rows that one mail names
	maxKept  = 20  // rows that the agent writes
	maxTries = 3   // at the same turns, if the model refuses them
)

// lookBack is an agent's look back at some turns.
type lookBack struct {
	knowledge.Reflection
	work  string         // its work key
	from  []events.RowID // the turns
	trust events.Trust   // the weakest of theirs
	kept  int            // rows that the agent has written
}

// reflecting reports whether a run is the seat's reflection, and not a turn beside it. The caller holds mu.
func (s *seat) reflecting(r tool.Run) bool {
	return s.back != nil && (r.WorkKey == s.back.work || s.back.work == "" && s.runs.byID[r.ID] == nil)
}

// keepsMore counts a change, and returns an error if a look back has made too many.
func (s *seat) keepsMore(r tool.Run) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.reflecting(r) {
		return nil
	}
	if s.back.kept++; s.back.kept > maxKept {
		return fmt.Errorf("a look back writes %d rows at most; keep what matters in many later turns", maxKept)
	}
	return nil
}

// looksBack has the seat look back at its turns, if its agent does that and no reminder is on its way.
func (m *Memories) looksBack(ctx context.Context, s *seat) {
	if m.Reflects == nil || !m.Reflects(s.handle) {
		return
	}
	s.mu.Lock()
	reminded, since := s.reminded, s.reflected.UpTo
	s.reminded = true
	s.mu.Unlock()
	if !reminded && !m.remind(ctx, s.fence.Tenure, reflectionDue{Since: since}) {
		s.remindAgain()
	}
}

// remindNext has the next holder look back at the turns that the seat has not looked back at here.
func (m *Memories) remindNext(ctx context.Context, s *seat) {
	var left []knowledge.Row
	s.ask(func(k *knowledge.Seat) { left, _ = k.Turns(s.reflected.UpTo) })
	if len(left) > 0 {
		m.looksBack(ctx, s)
	}
}

// remindAgain lets the next turn have a reminder of its own.
func (s *seat) remindAgain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reminded = false
}

// remind sends mail that has the seat's holder look back, and says whether it did.
func (m *Memories) remind(ctx context.Context, t commands.Tenure, due reflectionDue) (sent bool) {
	data, err := json.Marshal(due)
	if err == nil {
		_, err = m.Shell.Send(ctx, events.Mail{
			Handle: t.Lease.ID, Mailbox: events.Reflect, ID: uuid.NewString(), Type: events.ReflectionDue, Time: time.Now(),
			Source: string(t.Owner), Data: data,
		})
	}
	if err != nil {
		m.Log.Warn("reflection_not_announced", "seat", t.Lease.ID, "epoch", t.Epoch, "err", err)
	}
	return err == nil
}

// What the next holder is told by the one before.
const (
	newFor        = 5 * time.Minute // older rows were read by the next holder
	announceFor   = time.Second     // all of it
	recentPerTurn = 3               // rows beyond maxNamed, for each further turn at once
)

type recentRow struct {
	id events.RowID
	at time.Time
}

// recorded takes in turns or notes of this node: the log takes those also after the seat is lost.
func (s *seat) recorded(rows ...events.Recorded) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, row := range rows {
		s.knows.Apply(row)
		recent := recentRow{events.IDOf(row.Event.(events.MemoryEvent)), row.Meta.Time}
		s.recent = append(s.recent[max(0, len(s.recent)+1-s.runs.perTurn(maxNamed, recentPerTurn)):], recent)
	}
}

// announceRecent tells the seat's next holder of the rows that were recorded here last. That holder may
// have read the memory before.
func (m *Memories) announceRecent(ctx context.Context, s *seat) {
	var late []events.RowID
	s.mu.Lock()
	for _, r := range s.recent {
		if time.Since(r.at) <= newFor {
			late = append(late, r.id)
		}
	}
	s.mu.Unlock()
	for _, some := range slices.Backward(slices.Collect(slices.Chunk(late, maxNamed))) { // the newest first
		if !m.remind(ctx, s.fence.Tenure, reflectionDue{Late: some}) {
			return
		}
	}
}

// hasEpisode reports whether the seat knows that turn. A former holder writes no second version of one.
func (s *seat) hasEpisode(id events.RowID) (has bool) {
	kind, _, _ := id.Split()
	s.ask(func(k *knowledge.Seat) { has = kind == events.KindEpisode && k.At(id) > 0 })
	return has
}

// Reflection returns the runner for a seat's reflect mailbox. It has agent look back at the seat's
// turns and keep what matters of them, with the memory's tools. If agent is nil, nothing looks back.
func (m *Memories) Reflection(agent runner.Runner) runner.Runner { return reflection{m, agent} }

type reflection struct {
	m     *Memories
	agent runner.Runner
}

// Traits implements runner.Runner.
func (r reflection) Traits() runner.Traits {
	if r.agent == nil {
		return runner.Traits{Longest: time.Minute}
	}

	traits := r.agent.Traits()
	return runner.Traits{Name: traits.Name, Longest: cmp.Or(traits.Longest, time.Minute)}
}

// Run implements runner.Runner.
func (r reflection) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	done := runner.Reply{JSON: json.RawMessage(`{}`)}
	s := r.m.of(req.Seat)
	if s == nil {
		return done, fmt.Errorf("%w: %w", runner.ErrFenced, errDown)
	}
	var due reflectionDue
	if err := json.Unmarshal(req.Events[0].Data, &due); err != nil {
		return done, fmt.Errorf("read the reminder: %w", err)
	}
	if n := max(len(due.Late), len(due.Alike)); n > maxNamed {
		return done, fmt.Errorf("the reminder names %d rows; the limit is %d", n, maxNamed)
	}
	for _, id := range due.Late {
		if s.hasEpisode(id) {
			continue
		}
		if err := s.reread(ctx, id); err != nil {
			return done, fmt.Errorf("read the row %s: %w", id, err)
		}
	}
	if len(due.Late) > 0 {
		return done, nil
	}
	if len(due.Alike) == 0 {
		s.remindAgain()
	}
	if r.agent == nil {
		return done, nil
	}
	if !s.beginLookBack(&req, due) {
		return done, nil
	}
	looked := false
	defer func() { // also after a panic: later turns write rows of their own
		if more := s.endLookBack(looked); more {
			r.m.looksBack(ctx, s)
		}
	}()
	reply, err := r.agent.Run(ctx, req, calls)
	looked = err == nil
	endsSeat := errors.Is(err, runner.ErrFenced) || errors.Is(err, subprocess.ErrAlive)
	if err != nil && ctx.Err() == nil && r.agent.Traits().UsesModel && !endsSeat { // a model costs money, so it is not asked again and again
		if len(due.Alike) == 0 && aboutTurns(r.agent, err) && s.givesUp() {
			looked = true
			s.Log.Warn("look_back_given_up", "turn", s.back.from[0], "err", logsafe.Err(s.Log, err, logsafe.Withheld), "do", "nothing for a single turn: the seat goes on with its later turns. If this keeps happening, run `tenure provider check`")
			return done, nil
		}
		s.Log.Warn("look_back_postponed", "err", logsafe.Err(s.Log, err, logsafe.Withheld), "do", "nothing if it passes; else look at the language model: the section chat of the node file, or the seat's runner. The seat looks back after a later turn")
		return done, nil
	}
	return reply, err
}

// aboutTurns reports whether a language model answered, and did not take the turns that it was to look back at.
func aboutTurns(agent runner.Runner, err error) bool {
	rejected := agent.Traits().Rejected
	return rejected != nil && rejected(err)
}

// givesUp counts a look back that the model refused, and reports whether the seat is to pass over its turns. One
// bad turn must not cost the seat what the others teach, so it first looks back at fewer turns at once, down to one.
func (s *seat) givesUp() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.refusals++; s.refusals < maxTries {
		return false
	}
	if s.atOnce = len(s.back.from) / 2; s.atOnce > 0 {
		return false
	}
	s.refusals = 0
	return true
}

// beginLookBack gives the agent the turns that are due, and says whether there are any.
func (s *seat) beginLookBack(req *runner.Request, due reflectionDue) (has bool) {
	mode, _ := s.mode(s.handle)
	s.search(func(k *knowledge.Seat) {
		if due.Since > 0 && due.Since < s.lookedFrom { // an earlier tenure left them, even if this one has looked back since
			s.lookedFrom, s.reflected = due.Since, knowledge.Reflected{UpTo: due.Since}
		}
		back := &lookBack{work: req.WorkKey, trust: events.TrustOwn}
		if len(due.Alike) > 0 {
			back.Scope, back.Turns = k.FirstScope(mode, k.TurnsOf(due.Alike))
			back.After = s.reflected
		} else {
			back.Reflection = k.NextReflection(mode, s.reflected, cmp.Or(s.atOnce, knowledge.MaxBack))
		}
		if has = len(back.Turns) > 0; !has {
			return
		}
		for _, r := range back.Turns {
			back.from = append(back.from, r.ID)
			back.trust = events.Weakest(back.trust, r.Event.Row().Origin.Trust)
		}
		s.back = back
		req.Scope = back.Scope.Name
		opening, _ := k.In(back.Scope).Review(back.Turns, time.Now())
		told, _ := json.Marshal(opening) // strings, numbers and times always encode
		req.Remembers = func() json.RawMessage { return told }
	})
	return has
}

// endLookBack says whether the seat has to look back again, at later turns.
func (s *seat) endLookBack(done bool) (more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if done {
		if !s.back.More && s.back.After.UpTo != s.reflected.UpTo { // at all turns, and not at work that is alike
			s.refusals, s.atOnce = 0, 0
		}
		s.reflected, more = s.back.After, s.back.More
	}
	s.back = nil
	return more
}
