package memory

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Calling implements turn.Memory.
func (m *Memories) Calling(ctx context.Context, t *turn.Turn, c events.OutsideCall, here bool) (events.OutsideCall, error) {
	s := m.of(t.Seat)
	if s == nil {
		return c, fmt.Errorf("%w: this node is giving the seat up", runner.ErrFenced)
	}
	if here {
		c.Node = s.fence.Tenure.Owner.NodeID()
	}
	if c.Thread == "" && t.Conversation() != "" {
		c.Thread = events.TurnToken(t.Conversation())
	}

	e := events.CallBegun{RowBody: events.RowBody{Handle: t.Seat, Origin: origin(t.Caller())}, OutsideCall: c}
	_, e.Key, _ = c.ID().Split()
	s.waits(t, c.ID(), true)
	err := s.await(ctx, &change{totals: s.totals.charging(c), decide: func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		return knowledge.Change{Event: e, Fenced: true}, k.At(c.ID()) > 0, nil
	}})
	if err != nil && ctx.Err() != nil { // its beginning may still get on record: then so does that it was not made
		_, _ = s.submit(s.returned(t, events.CallReturned{OutsideCall: c, Outcome: events.CallRefused, Why: "given up before it was on record", Ended: time.Now().UTC()}))
	}
	if err != nil {
		s.waits(t, c.ID(), false)
	}
	switch {
	case errors.Is(err, errDown):
		err = fmt.Errorf("%w: %w", runner.ErrFenced, err)
	case err != nil && ctx.Err() == nil:
		err = fmt.Errorf("the call was not made, because it could not be recorded: %w", err)
	}
	return c, err
}

// Called implements turn.Memory.
func (m *Memories) Called(ctx context.Context, t *turn.Turn, c events.CallReturned) {
	s := m.of(t.Seat)
	if s == nil {
		return // the seat's next holder does not know what became of the call
	}
	defer s.waits(t, c.ID(), false)
	if c.Outcome == events.CallUnknown {
		return // its CallBegun says so
	}
	if err := s.await(ctx, s.returned(t, c)); err != nil && ctx.Err() == nil {
		s.Log.Warn("call_result_not_recorded", "tool", c.Tool, "err", err)
	}
}

// returned is the change for a call that is over. It writes nothing unless the call's beginning is on record.
func (s *seat) returned(t *turn.Turn, c events.CallReturned) *change {
	c.RowBody = events.RowBody{Handle: t.Seat, Origin: origin(t.Caller())}
	_, c.Key, _ = c.ID().Split()
	return &change{totals: s.totals.refunding(c), decide: func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		begun, _ := k.Row(c.ID())
		_, waits := begun.Event.(events.CallBegun)
		c.Prev = begun.Seq
		return knowledge.Change{Event: c, Over: begun.Seq}, !waits, nil
	}}
}

// waits notes whether a turn waits for a call: people are told that it runs, not that it is unknown.
func (s *seat) waits(t *turn.Turn, id events.RowID, waits bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !waits {
		delete(s.runs.calling, id)
		return
	}
	s.runs.calling[id] = true
	if r := s.runs.of(strings.TrimSuffix(t.Run, turn.ApprovedRun)); r != nil {
		r.calls = append(r.calls, id)
	}
}

// before lists the calls of earlier attempts at this mail, as their agent is told of them. Of a batch that was split, it
// leaves out those that the turn on other mail has taken for its own.
func (s *seat) before(k *knowledge.Seat, mail []string) (all []tool.Past) {
	type effect struct {
		work, same string
		nth        int
	}
	type series struct{ run, same string }
	counts, taken := map[series]int{}, map[effect]bool{}
	for _, c := range k.Calls(mail...) {
		made := c.Row.Event.Row().Origin
		e := effect{work: made.WorkKey, same: c.Same}
		if r := c.Repeats; r != nil {
			e.work, e.nth = r.WorkKey, r.Nth
			taken[e] = taken[e] || !slices.ContainsFunc(r.For, func(id string) bool { return slices.Contains(mail, id) })
		} else if e.work != "" {
			counts[series{c.Run, c.Same}]++ // as tool.Kit does, which counts refused calls too
			e.nth = counts[series{c.Run, c.Same}]
		}
		if c.Outcome == events.CallRefused || c.Node != "" && c.Node != s.fence.Tenure.Owner.NodeID() {
			continue // it has no effect, or none here
		}
		all = append(all, tool.Past{
			Tool: c.Tool, Args: c.Args, At: c.Began, Outcome: c.Outcome, Value: c.Value, Why: c.Why, Same: c.Same,
			Scope: tool.Run{ID: made.Run, Seat: s.handle, WorkKey: e.work}.Scope(),
			Work:  e.work, Nth: e.nth, Mail: c.EventIDs, Approved: strings.HasSuffix(c.Run, turn.ApprovedRun),
		})
	}
	return slices.DeleteFunc(all, func(p tool.Past) bool { return taken[effect{p.Work, p.Same, p.Nth}] })
}

// settled lists the calls that the episode about some mail takes over. Mail that is being erased will have no episode, so a call
// does not wait for it: the erasure would remove the call's record, and later turns would not know of the call.
func (m *Memories) settled(k *knowledge.Seat, handle string, mail []string) (calls []knowledge.Called) {
	own := func(id string) bool { return slices.Contains(mail, id) }
	erased := func(id string) bool { return !own(id) && m.erasing(handle, id) }

	ended := slices.Clone(mail)
	for _, c := range k.Calls(mail...) {
		for _, id := range c.EventIDs {
			if erased(id) && !slices.Contains(ended, id) {
				ended = append(ended, id)
			}
		}
	}

	if len(ended) == len(mail) {
		return k.Settled(mail)
	}

	for _, c := range k.Settled(ended) {
		if slices.ContainsFunc(c.EventIDs, erased) {
			c.Args = nil // as in erasure.Blank
		}
		if slices.ContainsFunc(c.EventIDs, own) {
			calls = append(calls, c)
		}
	}

	return calls
}

func (d Deps) erasing(handle, id string) bool { return d.Erasing != nil && d.Erasing(handle, id) }

// finishCalls drops the records of calls of finished work, and the totals of past periods.
func (m *Memories) finishCalls(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, writeEvery)
	defer cancel()
	for _, s := range m.all() {
		s.finishCalls(ctx)
		s.dropTotals(ctx)
	}
}

// finishCalls asks the ledger, since work that has an episode may still run again: the node may have died before
// it recorded the completion. Then the next attempt has to know of the calls.
func (s *seat) finishCalls(ctx context.Context) {
	var finished []knowledge.Called
	s.ask(func(k *knowledge.Seat) { finished = k.Finished() })
	byRun := map[string][]knowledge.Called{}
	for _, c := range finished {
		byRun[c.Run] = append(byRun[c.Run], c)
	}
	dropping, until := errgroup.WithContext(ctx)
	dropping.SetLimit(maxDropping)
	for _, calls := range byRun {
		if until.Err() == nil {
			dropping.Go(func() error { return s.dropCalls(until, calls) })
		}
	}
	if err := dropping.Wait(); err != nil && !silent(err) && ctx.Err() == nil {
		s.Log.Warn("calls_not_dropped", "err", err, "do", "nothing: the node tries again")
	}
}

// maxDropping is for how many turns at once records are dropped. One round trip after another would not keep up with
// a seat that runs many.
const maxDropping = 8

// dropCalls drops the records of those calls whose mail the ledger has, unless an erasure or a later turn needs them.
func (s *seat) dropCalls(ctx context.Context, calls []knowledge.Called) error {
	done := map[string]bool{}
	open := func(mail string) bool {
		if _, asked := done[mail]; !asked {
			_, done[mail], _ = s.Shell.Completed(ctx, s.handle, mail) // after an error, the next tick asks again
		}
		return !done[mail]
	}
	erased := func(mail string) bool { return s.erasing(s.handle, mail) }

	for _, c := range calls {
		if slices.ContainsFunc(c.EventIDs, erased) { // after a crash, it may be the only sign that the turn was shared
			continue
		}
		if s.follow(c) { // later turns of its conversation must not act yet, or not repeat it
			continue
		}
		if time.Since(c.Row.At) < broker.CompletionsStay && slices.ContainsFunc(c.EventIDs, open) {
			continue
		}
		if err := s.Rows.Drop(ctx, s.handle, c.Row.Seq+1, c.ID()); err != nil {
			return err
		}
		s.ask(func(k *knowledge.Seat) { k.Drop(c.ID()) })
	}

	return nil
}

// sparing keeps the records of calls of unfinished work when a row is forgotten, because the next attempt needs them.
// finishCalls drops them once the work is done. The caller holds mu.
func (s *seat) sparing(e events.Event) events.Event {
	gone, is := e.(events.RowForgotten)
	if !is || len(s.runs.byMail) == 0 {
		return e
	}
	for _, c := range s.knows.Calls(slices.Collect(maps.Keys(s.runs.byMail))...) {
		gone.Calls = slices.DeleteFunc(gone.Calls, func(id events.RowID) bool { return id == c.ID() })
	}
	return gone
}
