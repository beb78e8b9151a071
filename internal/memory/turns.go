package memory

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// maxCalls is how many calls that reached outside an episode has; the first ones go.
const maxCalls = 500

// maxSaid bounds, in characters, each text of an episode.
const maxSaid = 2_000

// maxQuery bounds, in characters, how much of a turn's mail its opening is chosen by.
const maxQuery = 32_000

// Open implements turn.Memory.
func (m *Memories) Open(t *turn.Turn) {
	t.Scope = m.turnScope(t.Caller()).Name
	s := m.of(t.Seat)
	if s == nil {
		return // this node is giving the seat up, and ends the turn
	}
	mail := make([]string, len(t.Events))
	for i, e := range t.Events {
		mail[i] = e.ID
	}
	var r *run
	s.ask(func(k *knowledge.Seat) {
		t.Knew, t.Before, r = k.UpTo(), s.before(k, mail), s.runs.begin(t.Run, mail)
		t.Before = append(t.Before, s.handedOn(k, t)...)
	})
	past := &recollection{m: m, s: s, t: t}
	t.Recollection, t.Remembers = past, sync.OnceValue(func() json.RawMessage { return m.opening(s, t, r, past.omitted) })
}

// opening chooses what the turn's agent is told, and records in t and r that it was told.
func (m *Memories) opening(s *seat, t *turn.Turn, r *run, read []events.RowID) json.RawMessage {
	mail := t.Events
	if t.Resume != nil { // an answer such as "yes" does not say what the work is about
		mail = slices.Concat(t.Resume.Events, mail)
	}
	a := knowledge.Asking{Text: asked(mail, maxQuery), People: t.People(), Conversation: t.Conversation(), Now: t.Began, Read: read}
	a.Vector = m.meanings.of(s.life, a.Text)
	a.Place = m.newPlace(s)
	scope := m.turnScope(t.Caller())

	var own []string
	work := knowledge.Asking{Conversation: a.Conversation}
	for _, e := range mail {
		own = append(own, e.ID)
		work.People = append(work.People, e.Sender)
	}

	var opening knowledge.Opening
	s.search(func(k *knowledge.Seat) {
		a.Unfinished = k.UnfinishedCalls(work, scope.Mode, own)
		opening, t.Shown = k.In(scope).Open(a)
		t.Quoted = slices.Clone(t.Shown)
		for _, skill := range opening.Skills {
			row, _ := k.In(scope).Skill(skill.Name)
			t.Quoted = append(t.Quoted, row.ID)
		}
		r.told = opening.Place
		s.use(t.Began, opening.Used...) // else the facts that turns begin with would go first
		t.Knew = k.UpTo()
	})
	told, _ := json.Marshal(opening) // strings, numbers and times always encode
	return told
}

// Record implements turn.Memory. The episode has the key of the work, so work that ran twice is
// remembered once (W3). The tenure may have ended meanwhile.
func (m *Memories) Record(ctx context.Context, tenure commands.Tenure, t turn.Turn, c events.TurnCompleted) error {
	e := episode(t, c)
	e.Origin.Scope = m.turnScope(t.Caller()).Name
	var calls []knowledge.Called
	var told *knowledge.Job
	if s := m.of(t.Seat); s != nil {
		s.ask(func(k *knowledge.Seat) {
			calls = m.settled(k, t.Seat, c.EventIDs)
			if len(c.Reply) > 0 && c.Next == "" { // a turn that suspends has told nobody
				s.noteTold(k, &t)
			}
			if r := s.runs.of(t.Run); r != nil {
				e.Skills, told = both(e.Skills, r.skills), r.told
				s.runs.end(r)
			}
		})
	}
	for _, call := range calls[max(0, len(calls)-maxCalls):] {
		e.Calls = append(e.Calls, call.Done())
	}
	for {
		var err error
		s := m.in(tenure)
		if s != nil {
			err = s.keepEpisode(ctx, e)
		} else {
			_, err = m.Shell.KeepRow(ctx, tenure, e, 0)
		}
		here := s != nil && s == m.in(tenure) // still
		switch {
		case err == nil && here:
			m.grew(s)
			s.introduced(t, c, told)
			m.looksBack(ctx, s)
			return nil
		case errors.Is(err, events.ErrConflict) && here:
			return s.reread(ctx, events.IDOf(e)) // another run of the same work was first
		case err == nil || errors.Is(err, events.ErrConflict): // it may have been stored unheard
			m.remind(ctx, tenure, reflectionDue{Late: []events.RowID{events.IDOf(e)}})
			return nil
		case !silent(err):
			return err
		}
		select {
		case <-ctx.Done():
			if here {
				return s.recordLater(e)
			}
			return err
		case <-time.After(againMin):
		}
	}
}

// in returns the memory that a tenure has on this node, else nil.
func (m *Memories) in(t commands.Tenure) *seat {
	if s := m.of(t.Lease.ID); s != nil && s.fence.Tenure.Epoch == t.Epoch {
		return s
	}
	return nil
}

// recordLater has the memory's writer record a turn once the broker is back.
func (s *seat) recordLater(e events.EpisodeRecorded) error {
	_, err := s.submit(&change{mail: e.EventIDs, decide: func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		return knowledge.Change{Event: e}, k.At(events.IDOf(e)) > 0, nil
	}})
	return err
}

// episode is what is remembered of a turn.
func episode(t turn.Turn, c events.TurnCompleted) events.EpisodeRecorded {
	e := events.EpisodeRecorded{
		Asked: asked(t.Events, maxSaid), Answered: render(maxSaid, c.Reply), Account: shorten.FitRunes(t.Did.Account, maxSaid),
		People: t.People(), Tools: both(t.Called, t.Did.Tools), Skills: t.Did.Skills,
		Outcome: c.Outcome, Why: c.Why, Conversation: t.Conversation(),
		Began: t.Began, Ended: time.Now(), EventIDs: c.EventIDs, Shown: t.Shown, Knew: t.Knew,
		ReplyTo: t.Baggage.ReplyTo, ReplyFor: t.Baggage.ReplyFor,
	}
	if c.Detail != nil {
		e.Chains = c.Detail.Chains
	}
	e.RowBody = events.RowBody{Handle: t.Seat, Origin: origin(t.Caller())}
	e.Key, e.Account = events.RowKey(e.Work()), knowledge.Account(e)
	return e
}

// both merges two lists of names.
func both(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// asked returns what the mail says, in at most limit characters.
func asked(mail []runner.TriggerEvent, limit int) string {
	data := make([]json.RawMessage, len(mail))
	for i, e := range mail {
		data[i] = e.Data
	}
	return render(limit, data...)
}

// origin is the origin of what a turn writes. What others have said is not the seat's own experience.
func origin(r tool.Run) events.Origin {
	o := events.Origin{By: events.ByTurn, WorkKey: r.WorkKey, Trust: events.TrustOwn}
	if r.WorkKey == "" {
		o.Run = r.ID
	}
	if len(r.From) > 0 {
		o.Who, o.Trust = r.From[0], events.TrustTold
	}
	if r.Outside {
		o.Trust = events.TrustOutside
	}
	return o
}
