package tool

import (
	"context"
	"encoding/json"
	"slices"
	"sync"

	"github.com/seat-tenure/tenure/events"
)

// NameConfirm names the call by which code makes another call although that may be a repeat. No list of tools has it, so
// no model is offered it.
const NameConfirm = "confirm_call"

// maxDenials is how often people are asked about the possible repeats of one tool without an answer that helps the work on.
// An agent that never reads why, and always finds new words, would have them asked for ever. A program with n calls may need
// n*n further denials; see Wording.loosened.
const maxDenials = 10

// whyUnasked is the reason for a refusal at that limit.
const whyUnasked = "people were asked about this tool's possible repeats too often, so nobody was asked about this call. " +
	"It may or may not have been made before. The agent must skip the calls that its turn lists as made"

type confirmed struct{}

// Confirmed returns the context of a call that comes through NameConfirm.
func Confirmed(ctx context.Context) context.Context { return context.WithValue(ctx, confirmed{}, true) }

// Earlier is the rule for repeats, which is the same for every runner. A call that may have acted is open until it is
// repeated exactly. The repeat gets the recorded result. If there is none, and for any other call of a tool that has an
// open call, a person decides.
//
// A call that differs only in its Wording gets the result too. That rests on a person's word, so the record stays open.
//
// Its methods may be called from several goroutines.
type Earlier struct {
	scope   string // of the run that calls now
	wording Wording

	mu       sync.Mutex // guards what follows
	left     []Past     // not yet repeated
	replayed []Past     // their results have answered calls
	vouched  []Past     // calls of this run that were answered as made, although it is not known which record is theirs
}

// NewEarlier returns what answers the calls of run from these records.
func NewEarlier(run Run, before []Past, w Wording) *Earlier {
	return &Earlier{scope: run.Scope(), wording: w, left: slices.Clone(before)}
}

// A Match says what becomes of a call. If no field is set, the call is new.
type Match struct {
	Value  json.RawMessage // the recorded result, with which it is answered
	Again  *Past           // the call under whose ids it is made, so that it has no second effect
	Denied *Past           // a person has denied it as a repeat
	Open   []Past          // the calls that it may repeat, oldest first

	Confirmed bool // Value only says that a person has found the call made
	Unlisted  bool // see Past

	vouched bool
}

// Match returns what would become of a call.
func (e *Earlier) Match(ctx context.Context, t Tool, args json.RawMessage) Match {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, _ := e.match(ctx, t, args)

	return m
}

// Take is Match for a call that is being carried out. It closes the call that this one repeats.
func (e *Earlier) Take(ctx context.Context, t Tool, args json.RawMessage) Match {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, i := e.match(ctx, t, args)
	e.use(t, args, m, i)

	return m
}

// match also returns the index of the record that the call uses up, or -1. The caller holds mu.
func (e *Earlier) match(ctx context.Context, t Tool, args json.RawMessage) (Match, int) {
	same := SameCall(t.Name, args)
	hasIDs := func(p Past) bool { return t.Once && (p.Nth > 0 || p.Scope == e.scope) }
	find := func(is func(Past) bool) int {
		return slices.IndexFunc(e.left, func(p Past) bool { return p.Same == same && is(p) })
	}

	if i := find(func(p Past) bool { return hasIDs(p) || p.hasResult() }); i >= 0 && !e.usedUp(t) {
		p := e.left[i]
		if hasIDs(p) {
			return Match{Again: &p}, i
		}

		return answer(t, p), i
	}
	if i := find(func(p Past) bool { return p.Outcome == events.CallRefused }); i >= 0 {
		return Match{Denied: new(e.left[i])}, -1
	}
	if !t.Recorded() || ctx.Value(confirmed{}) != nil { // a tool that only reads has records for its totals
		return Match{}, find(Past.open)
	}
	if m, i := e.reworded(t, args); m.Value != nil {
		return m, i
	}

	denied := slices.DeleteFunc(callsOf(t.Name, e.left), func(p Past) bool { return p.Outcome != events.CallRefused })
	lent := slices.DeleteFunc(slices.Clone(e.replayed), func(p Past) bool { return !p.lent })
	open := slices.DeleteFunc(callsOf(t.Name, slices.Concat(lent, e.left)), func(p Past) bool { return !p.open() })
	calls := len(callsOf(t.Name, slices.Concat(e.replayed, e.left)))
	if len(open) > 0 && (len(denied) >= maxDenials || e.wording.denials(t.Name) >= maxDenials+calls*calls) {
		return Match{Denied: &Past{Why: whyUnasked}}, -1
	}

	return Match{Open: open}, -1
}

// answer gives a call the result of p.
func answer(t Tool, p Past) Match {
	return Match{Value: noted(t, p), Confirmed: len(p.Value) == 0, Unlisted: p.Unlisted}
}

// reworded answers a call that repeats another in other words, and returns the index of that record, or -1. Each record and
// each denial answers one call in a run, since the program may mean two that are alike. The caller holds mu.
func (e *Earlier) reworded(t Tool, args json.RawMessage) (Match, int) {
	if len(e.wording) == 0 || e.usedUp(t) {
		return Match{}, -1
	}

	call := shapeOf(Past{Tool: t.Name, Args: args})
	isOriginal := func(p Past) bool { return p.open() && p.hasResult() && e.wording.repeats(call, p) }
	if i := slices.IndexFunc(e.left, isOriginal); i >= 0 {
		return answer(t, e.left[i]), i
	}

	used := slices.ContainsFunc(e.replayed, isOriginal) || slices.ContainsFunc(e.vouched, func(p Past) bool { return e.wording.repeats(call, p) })
	if used || e.unrepeated(t) == 0 || !e.wording.denies(call, "") {
		return Match{}, -1
	}

	m := answer(t, Past{})
	m.vouched = true

	return m, -1
}

// unrepeated counts the open calls of t that no call of this run has repeated. The caller holds mu.
func (e *Earlier) unrepeated(t Tool) int {
	return len(slices.DeleteFunc(callsOf(t.Name, e.left), func(p Past) bool { return !p.open() }))
}

// usedUp reports whether vouched calls stand for all the records that are left. A further answer would tell the program of more
// calls than were made. The caller holds mu.
func (e *Earlier) usedUp(t Tool) bool {
	vouched := len(callsOf(t.Name, e.vouched))
	return vouched > 0 && vouched >= e.unrepeated(t)
}

// Made answers a call that a rule now stops, or that now needs approval, if the agent made it before. Otherwise it would be
// made twice, or pass for not made. For any other call, the Match is zero.
func (e *Earlier) Made(ctx context.Context, t Tool, args json.RawMessage) Match {
	e.mu.Lock()
	defer e.mu.Unlock()
	same := SameCall(t.Name, args)
	i := slices.IndexFunc(e.left, func(p Past) bool { return p.Same == same && !p.Approved && p.hasResult() })

	var m Match
	switch {
	case e.usedUp(t):
		return m
	case i >= 0:
		m = answer(t, e.left[i])
	case ctx.Value(confirmed{}) == nil:
		m, i = e.reworded(t, args)
	}
	e.use(t, args, m, i)

	return m
}

// use uses up what has answered a call: the record at i, or a denial. Several attempts may have made the call of a Once tool
// under the same ids, with one effect, so their records go together. The caller holds mu.
func (e *Earlier) use(t Tool, args json.RawMessage, m Match, i int) {
	if m.vouched {
		e.vouched = append(e.vouched, Past{Tool: t.Name, Args: args})
	}
	if i < 0 {
		return
	}

	p := e.left[i]
	p.lent = p.Same != SameCall(t.Name, args)
	e.left = slices.Delete(e.left, i, i+1)
	if m.Value != nil {
		p.Unlisted = false
		e.replayed = append(e.replayed, p)
	}
	if t.Once {
		e.left = slices.DeleteFunc(e.left, func(q Past) bool {
			samePlace := q.Same == p.Same && q.Scope == p.Scope && q.Nth == p.Nth
			return samePlace && (p.Nth > 0 || slices.Equal(q.Value, p.Value))
		})
	}
}

// Repeated closes the record of a call that a journal has answered with the value that the call returned.
func (e *Earlier) Repeated(t Tool, args, value json.RawMessage) {
	e.mu.Lock()
	defer e.mu.Unlock()
	same := SameCall(t.Name, args)
	i := slices.IndexFunc(e.left, func(p Past) bool { return p.Same == same && p.Outcome == events.CallMade })
	if i < 0 { // the step was stored, and the call's end was not
		i = slices.IndexFunc(e.left, func(p Past) bool { return p.Same == same && p.open() })
	}

	m := Match{Value: value}
	if i < 0 { // the call may have repeated another in other words
		m, i = e.reworded(t, args)
	}
	e.use(t, args, m, i)
}

// Unheard opens a call of this run whose result did not arrive: the agent may well try it again.
func (e *Earlier) Unheard(p Past) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.left = append(e.left, p)
}

// Left returns the calls that are still open or denied, and those whose results have answered calls.
func (e *Earlier) Left() (left, replayed []Past) {
	e.mu.Lock()
	defer e.mu.Unlock()
	left = slices.DeleteFunc(slices.Clone(e.left), func(p Past) bool { return !p.open() && p.Outcome != events.CallRefused })

	return left, slices.Clone(e.replayed)
}
