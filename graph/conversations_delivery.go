package graph

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/channel/dialogue"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// lastTurns is in how many turns the last reply of a conversation is looked for.
const lastTurns = 3

// newestTurn returns the position of the newest completion of any seat. Read before the open mail, it is dialogue.Facts.Before.
func (q queryResolver) newestTurn(ctx context.Context) (position uint64, _ error) {
	err := q.deps.viewTurns(ctx, func(v conversation.View) error {
		page, err := v.Turns(projections.TurnFilter{}, 0, 1)
		if len(page.Items) > 0 {
			position = page.Items[0].Position
		}
		return err
	})
	return position, err
}

// lastDelivery says what became of the last reply in a conversation that is done. It is cheap enough for every row of a
// list: it reads no inbox, record or memory, and usually one step of the outbox.
func (q queryResolver) lastDelivery(ctx context.Context, s conversation.Status, open conversation.Open, openKnown bool, before uint64) (*model.Delivery, error) {
	if s.State != outcome.Done {
		return nil, nil
	}
	if s.LastTurn == 0 { // the steps of its posts have expired with its completions
		return new(model.DeliveryUnknown), nil
	}
	d := &dialogueReader{queryResolver: q, id: s.ID, last: lastTurns}
	d.facts = dialogue.Facts{Channel: s.Channel, Partial: !openKnown && q.deps.Ended.IsZero(), Before: before}
	for _, m := range open.Mail(s.ID) {
		d.facts.Open = append(d.facts.Open, dialogue.OpenMail{Mail: m.Mail, At: m.At, Parked: m.Parked > 0})
	}
	if err := d.readJobs(ctx); err != nil {
		return nil, err
	}
	completed, err := d.completions(ctx)
	if err != nil {
		return nil, err
	}
	for _, c := range slices.Backward(completed[:min(len(completed), lastTurns)]) {
		d.facts.Turns = append(d.facts.Turns, dialogue.Turn{Completion: c})
	}
	last, err := dialogue.Last(d.facts, len(completed) > lastTurns, q.deps.present(), func(m dialogue.Message) error {
		return d.readPosts(ctx, []dialogue.Message{m})
	})
	return (*model.Delivery)(text(string(last))), err
}
