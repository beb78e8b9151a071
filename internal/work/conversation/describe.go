package conversation

import (
	"cmp"
	"time"
)

// describe describes a conversation by its newest turn: by the completion, or by the record once that has expired.
func (x *Index) describe(v View, id ID) (s Status, found bool, err error) {
	h := cmp.Or(x.heads[digestOf(id)], &head{})
	c, found, err := lastTurn(v, id)
	switch {
	case err != nil:
	case found:
		s, err = after(v, c)
	default:
		s, found, err = x.afterRecord(v, h)
	}

	s.CallFailed = x.callFailed(digestOf(id))
	if origin := x.heads[h.origin]; origin != nil && h.askedBy != byParty {
		h = origin
	}
	if err != nil || !found || !x.records.keeps(h.asked) {
		return s, found, err
	}
	asked, err := x.records.get(h.asked)
	return withQuestion(s, asked), true, err
}

// afterRecord describes a conversation of which the view has no turn.
func (x *Index) afterRecord(v View, h *head) (s Status, found bool, err error) {
	if !x.records.keeps(h.ended) || h.askedBy == noMail {
		return s, false, nil
	}
	e, err := x.records.get(h.ended)
	if err != nil {
		return s, false, err
	}
	// If the view has this turn, it was erased, or it belongs to the conversation that its job began.
	_, elsewhere, err := v.Completion(e.Handle, e.lastMail())
	return Status{ID: e.ID, Party: e.Party, State: endings[e.state], At: time.Unix(0, e.at).UTC(), Summary: e.summary}, !elsewhere, err
}

// withQuestion adds what the record of a conversation's newest mail says. The party's own turns may have left the view.
func withQuestion(s Status, asked entry) Status {
	if s.LastTurn == 0 || asked.author == byParty && (!s.fromCustomer() || asked.Customer != s.Customer) {
		s.Party = asked.Party
	}
	s.Question = asked.question
	return s
}
