package conversation

import (
	"cmp"
	"context"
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
	if h.recorded != 0 {
		s.Recorded = time.Unix(0, h.recorded).UTC()
	}
	if err == nil {
		s.Title, err = x.title(id)
	}

	if origin := x.heads[h.origin]; origin != nil && h.askedBy != byParty {
		h = origin
	}
	if err != nil || !found || !x.records.keeps(h.asked) {
		return s, found, err
	}
	asked, err := x.records.get(h.asked)
	return withQuestion(s, asked), true, err
}

// title returns that of a conversation's issue, as its records have it.
func (x *Index) title(id ID) (string, error) {
	h := x.heads[digestOf(id)]
	if h == nil || !x.records.keeps(h.titled) {
		return "", nil
	}

	e, err := x.records.get(h.titled)

	return e.title, err
}

// Titles returns the titles of the issues of some conversations, as their records have them.
func (x *Index) Titles(ctx context.Context, ids []ID) (map[ID]string, error) {
	titles := map[ID]string{}
	if x == nil || len(ids) == 0 {
		return titles, nil
	}

	err := x.read(ctx, func() (err error) {
		for i := 0; i < len(ids) && err == nil; i++ {
			titles[ids[i]], err = x.title(ids[i])
		}
		return err
	})

	return titles, err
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
