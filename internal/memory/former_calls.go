package memory

import (
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// This file hands a former holder's call on to later mail of its conversation (docs/design/turns.md). A customer who has heard
// only that its outcome is unknown will ask for it again.

// handOnFor bounds how long a call is handed on after its Wait.
const handOnFor = time.Hour

// formerCalls has the calls that this tenure has found under way. With each is the end of the first turn that knew all that will be
// known of it, or zero. Mail that was written before then gets the call as an open one.
type formerCalls map[events.RowID]time.Time

// handsOn reports whether later mail may still get c. The caller holds mu.
func (s *seat) handsOn(c knowledge.Called) bool {
	_, found := s.former[c.ID()]
	return found && time.Since(s.opened) < c.Wait.Duration()+handOnFor
}

// follow begins to hand c on if it may still be under way, and reports whether it is handed on.
func (s *seat) follow(c knowledge.Called) (handedOn bool) {
	_, unreturned := s.unreturned(c)
	s.ask(func(*knowledge.Seat) {
		if unreturned && !s.handsOn(c) {
			s.former[c.ID()] = time.Time{}
		}
		handedOn = s.handsOn(c)
	})

	return handedOn
}

// formerIn lists the calls that are handed on in a conversation. The caller holds mu.
func (s *seat) formerIn(k *knowledge.Seat, conversation string) []knowledge.Called {
	if len(s.former) == 0 || conversation == "" {
		return nil
	}

	return slices.DeleteFunc(k.CallsIn(events.TurnToken(conversation), nil), func(c knowledge.Called) bool { return !s.handsOn(c) })
}

// handedOn returns the open calls that a turn gets from other mail. The caller holds mu.
func (s *seat) handedOn(k *knowledge.Seat, t *turn.Turn) (calls []tool.Past) {
	for _, c := range s.formerIn(k, t.Conversation()) {
		told := s.former[c.ID()]
		unaware := told.IsZero() || slices.ContainsFunc(t.Events, func(e runner.TriggerEvent) bool { return e.Time.Before(told) })
		if !unaware || madeFor(c, t) || c.Outcome == events.CallRefused {
			continue
		}

		p := tool.Past{Tool: c.Tool, At: c.Began, Outcome: c.Outcome, Same: c.Same, Mail: c.EventIDs}
		if sameCustomer(c, t) { // another's erasure would not find the copy
			p.Args, p.Value, p.Why = c.Args, c.Value, c.Why
		}
		calls = append(calls, p)
	}

	return calls
}

// noteTold notes which calls a turn that has replied could tell its conversation of. The caller holds mu.
func (s *seat) noteTold(k *knowledge.Seat, t *turn.Turn) {
	knew := t.Before
	mail := t.Events
	if t.Resume != nil { // the job keeps the calls and mail of the suspended turn
		knew = slices.Concat(knew, t.Resume.Calls)
		mail = slices.Concat(mail, t.Resume.Events)
	}

	for _, c := range s.formerIn(k, t.Conversation()) {
		i := slices.IndexFunc(knew, func(p tool.Past) bool { return p.Tool == c.Tool && p.At.Equal(c.Began) })
		who := c.Row.Event.Row().Origin.Who
		toAnother := who != "" && !slices.ContainsFunc(mail, func(e runner.TriggerEvent) bool { return e.Sender == who })
		if i < 0 || toAnother || !s.former[c.ID()].IsZero() {
			continue
		}

		known := knew[i].Outcome != events.CallUnknown
		switch {
		case known && madeFor(c, t): // as if the call had merely been slow
			delete(s.former, c.ID())
		case known || t.UnderWayUntil.IsZero():
			s.former[c.ID()] = time.Now()
		}
	}
}

// sameCustomer reports whether c is known to be for the turn's only sender. A call names only the first sender of its turn, and
// none if that turn was about a colleague's answer.
func sameCustomer(c knowledge.Called, t *turn.Turn) bool {
	oneSender := len(c.EventIDs) == 1 || strings.HasPrefix(t.Baggage.Scope, "sender:") // mail of two scopes never shares a turn
	return oneSender && slices.Equal(t.People(), []string{c.Row.Event.Row().Origin.Who})
}

// madeFor reports whether c was made for some of the turn's mail.
func madeFor(c knowledge.Called, t *turn.Turn) bool {
	return slices.ContainsFunc(t.Events, func(e runner.TriggerEvent) bool { return slices.Contains(c.EventIDs, e.ID) })
}
