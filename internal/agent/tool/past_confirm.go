package tool

import (
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// NameConfirm names the call by which a service makes another call although an earlier attempt may have made it.
const NameConfirm = "confirm_call"

// RequireConfirmation is for an agent whose steps the node does not see. It may have a model, and may repeat a call before
// it has read the refusal. So a call that may be an earlier one, also in other words, is made only within Confirmed.
func (e *Earlier) RequireConfirmation() { e.set(&e.strict, true) }

// ExpectRewording says that the agent has turned out to use a language model. Reworded calls of Once tools are then refused too.
func (e *Earlier) ExpectRewording() { e.set(&e.rewords, true) }

// Confirmed runs call, which makes one call that the agent has confirmed. No other call may be under way.
func (e *Earlier) Confirmed(call func()) {
	e.set(&e.confirmed, true)
	defer e.set(&e.confirmed, false)
	call()
}

func (e *Earlier) set(flag *bool, to bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	*flag = to
}

// answerStrictly returns a recorded result, a refusal, or neither if the call is to be made. A record without a result is
// never used up. The caller holds mu.
func (e *Earlier) answerStrictly(t Tool, same string) (json.RawMessage, error) {
	matches := func(p Past) bool { return p.Same == same && p.Outcome != events.CallFailed && e.answers(t, p) }
	if i := slices.IndexFunc(e.left, func(p Past) bool { return matches(p) && p.hasResult() }); i >= 0 {
		return noted(t, e.take(t, i)), nil
	}
	if e.confirmed || !e.unanswered(t) && !slices.Contains(e.told, t.Name) {
		return nil, nil
	}

	const proceed = "make it through " + NameConfirm
	if !slices.Contains(e.told, t.Name) { // so that no further rewording passes either
		e.told = append(e.told, t.Name)
	}
	if !e.unanswered(t) {
		return nil, errcode.New(errcode.OnRecord, "this call may repeat one of an earlier attempt in other words; if it does not, %s", proceed)
	}

	for _, p := range slices.Backward(e.left) { // a later attempt may have made what an earlier one left unknown
		if matches(p) {
			return nil, withoutResult(p, proceed)
		}
	}

	return nil, errcode.New(errcode.OnRecord, "%s, %s", e.reworded(t), proceed)
}
