package tool

import "github.com/seat-tenure/tenure/refusal"

// NameConfirm names the call by which a service asks for Earlier.Confirm.
const NameConfirm = "confirm_call"

// refusedCall is a call that may repeat one of an earlier attempt.
type refusedCall struct {
	tool      string
	confirmed bool
}

// RequireConfirmation is for an agent whose steps the node does not see. It may have a model, and may repeat a call before
// it has read the refusal. So a call that may be an earlier one, also in other words, is refused until Confirm.
// Call it before Answer.
func (e *Earlier) RequireConfirmation() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.refused = map[string]*refusedCall{}
}

// ExpectRewording says that the agent has turned out to use a language model. Reworded calls of Once tools are then refused too.
func (e *Earlier) ExpectRewording() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.rewords = true
}

// Confirm allows one repeat of one of the tool's calls that have been refused so far.
func (e *Earlier) Confirm(tool string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.setConfirmed(tool, true)
}

func (e *Earlier) setConfirmed(tool string, confirmed bool) {
	for _, call := range e.refused {
		if call.tool == tool {
			call.confirmed = confirmed
		}
	}
}

// refuse returns the refusal of a call, and notes the call if its repeats need confirmation. The caller holds mu.
func (e *Earlier) refuse(t Tool, same, why string) error {
	if e.refused == nil {
		return refusal.New(refusal.OnRecord, "%s", why)
	}

	e.refused[same] = &refusedCall{tool: t.Name}

	return refusal.New(refusal.OnRecord, "%s. This call is refused until you use %s", why, NameConfirm)
}

// repeat refuses a call again, or uses up its confirmation. The caller holds mu.
func (e *Earlier) repeat(call *refusedCall) error {
	if !call.confirmed {
		return refusal.New(refusal.OnRecord, "an earlier attempt at this work may have made this call; if you are sure that it did not, use %s, and call again", NameConfirm)
	}

	e.setConfirmed(call.tool, false)

	return nil
}
