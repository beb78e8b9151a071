package aggregates

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// RetireMail moves the cursor to the mark of a retirement: mail at or
// below it is settled, without a turn (R1). Any node may give the command. It names the
// tenure of the mark, so the outcome is the same.
type RetireMail struct {
	Epoch uint64
	Owner events.Incarnation
	Mail  events.StreamIdentity // with the newest marker at or below Mark
	Mark  uint64
	// Anew: MAIL is no longer the stream that the cursor belonged to, and an operator gives up the
	// mail of the old one. The cursor begins at the mark in the new stream.
	Anew bool
}

func (RetireMail) cursorCommand() {}

// decideRetire refuses with *FencedError once a later tenure has the mailbox:
// then the seat is back, and its mail is not the retirement's any more (Schedule9).
func decideRetire(body events.CursorBody, cmd RetireMail) ([]events.Event, error) {
	if body.Epoch > cmd.Epoch || body.Epoch == cmd.Epoch && body.Owner != cmd.Owner {
		return nil, &FencedError{body.Handle, cmd.Epoch, body.Epoch, body.Owner}
	}

	body.Unread, body.Gone = nil, 0 // a mark cannot cover mail that the log has lost, and a returning seat must not wait for it
	if cmd.Anew {
		body.Epoch, body.Owner, body.Mail, body.Read = cmd.Epoch, cmd.Owner, cmd.Mail, cmd.Mark
		body.Open, body.Tried, body.Failed = nil, nil, events.FailedAttempt{}
		return []events.Event{events.CursorRetired{CursorBody: body}}, nil
	}
	above := func(seq uint64) bool { return seq > cmd.Mark }
	done := body.Epoch == cmd.Epoch && body.Read >= cmd.Mark && (len(body.Open) == 0 || above(body.Open[0].Seq))
	if done {
		return nil, nil
	}
	body.Failed = inherited(body.Failed, body.Epoch, cmd.Epoch)
	body.Epoch, body.Owner = cmd.Epoch, cmd.Owner
	if cmd.Mark > body.Read {
		body.Read, body.Mail = cmd.Mark, cmd.Mail
	}
	body.Open = slices.DeleteFunc(slices.Clone(body.Open), func(o events.OpenMail) bool { return !above(o.Seq) })
	body.Tried = slices.DeleteFunc(slices.Clone(body.Tried), func(t events.Tried) bool { return !above(t.Seq) })
	if !slices.ContainsFunc(body.Failed.Seqs, above) {
		body.Failed = events.FailedAttempt{}
	}
	if len(body.Open) == 0 {
		body.Open = nil
	}
	if len(body.Tried) == 0 {
		body.Tried = nil
	}
	return []events.Event{events.CursorRetired{CursorBody: body}}, nil
}
