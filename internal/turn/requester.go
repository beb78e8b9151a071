package turn

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// Requesters says who asked for the work on mail (docs/design/agents.md).
type Requesters struct {
	// Of is commands.Shell.Requester. If it is nil, no mail has a requester.
	Of func(ctx context.Context, msg events.Message, mail events.Mail) (r events.Requester, unproved bool, err error)
	// Apart, if not nil, reports whether mail shares a turn only with that of the same requester. It must not block.
	Apart func() bool
}

// identify puts the requester into a mail that was decoded from msg. After an error nothing may be done with the mail yet.
func (w *Worker) identify(ctx context.Context, msg events.Message, mail *events.Mail) (err error) {
	if w.Requesters.Of == nil {
		return nil
	}
	var unproved bool
	mail.Baggage.Requester, unproved, err = w.Requesters.Of(ctx, msg, *mail)
	switch {
	case err != nil:
		w.Log.Warn(logRequesterUnknown, keySeat, mail.Handle, "event", mail.ID, keyErr, err)
	case unproved:
		w.Log.Warn(logRequesterUnproved, keySeat, mail.Handle, "event", mail.ID,
			"do", "find out who sent it: it names a user whom no node of this fleet has verified, and runs without that user")
	}
	return err
}

// mayShare reports whether the requester of a mail lets it join the batch. One that is not known does not.
func (g *gathering) mayShare(ctx context.Context, msg events.Message, mail events.Mail) bool {
	r := g.worker.Requesters
	if r.Of == nil || r.Apart == nil || !r.Apart() {
		return true
	}
	if g.requester == nil {
		first, _, err := r.Of(ctx, g.msgs[0], g.mail)
		if err != nil {
			return false
		}
		g.requester = &first
	}
	other, _, err := r.Of(ctx, msg, mail)
	return err == nil && other == *g.requester
}
