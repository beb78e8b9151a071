package aggregates

import (
	"fmt"
	"math"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// MaxWideMail takes the place of MaxOpenMail for a seat that runs several turns at once. Such a seat reads past the
// backlog of one conversation to find the others. Stored in groups, so much mail fits one message of the broker.
const MaxWideMail = 50_000

// groupAbove is how much open mail such a seat lists one by one, which people can read.
const groupAbove = 16

// AdvanceMail records in one event what several turns of a seat ask of its cursor. It needs feature level 3.
type AdvanceMail struct {
	Epoch uint64
	Owner events.Incarnation
	Mail  events.StreamIdentity // as in AttemptMail
	// Seen is all that was read beyond the cursor, up to the last message that Steps or Attempt name.
	Seen []uint64
	// Steps are of the types SettleMail, HoldMail and FreeMail. Their own Epoch, Owner and Mail are ignored.
	Steps   []CursorCommand
	Attempt []uint64 // turns start on these, after the steps
}

func (AdvanceMail) cursorCommand() {}

// decideAdvance gives the cursor the state that the commands would give it one by one.
func decideAdvance(body events.CursorBody, cmd AdvanceMail, ahead bool) ([]events.Event, error) {
	read, before := body.Read, len(body.Open)
	steps := slices.Clip(cmd.Steps)
	if len(cmd.Attempt) > 0 {
		steps = append(steps, AttemptMail{Seqs: cmd.Attempt})
	}
	seen := slices.Clone(cmd.Seen)
	for _, step := range steps {
		seen = append(seen, slices.DeleteFunc(seenBy(step), func(seq uint64) bool { return seq <= read })...)
	}
	a := advance{CursorBody: see(body, seen, nil), gone: map[uint64]bool{}}
	a.Mail = mailAfter(body, cmd.Mail, seen)
	a.changed = ahead || a.Read != read
	for _, step := range steps {
		if err := a.apply(step); err != nil {
			return nil, err
		}
	}
	if len(a.gone) > 0 {
		a.Open = slices.DeleteFunc(a.Open, func(o events.OpenMail) bool { return a.gone[o.Seq] })
	}
	a.Grouped = len(a.Open) > groupAbove
	switch {
	case len(a.Open) > max(MaxWideMail, before):
		return nil, &FullError{body.Handle, before}
	case len(cmd.Attempt) > 0:
		return []events.Event{events.CursorAttempted{CursorBody: a.CursorBody}}, nil
	case a.changed:
		return []events.Event{events.CursorSettled{CursorBody: a.CursorBody}}, nil
	}
	return nil, nil
}

// seenBy returns the messages that a step makes the cursor see, in a slice of their own.
func seenBy(step CursorCommand) []uint64 {
	switch step := step.(type) {
	case AttemptMail:
		return slices.Concat(step.Seqs, step.Seen)
	case SettleMail:
		return slices.Concat(step.Ack, step.Seen)
	case HoldMail:
		return slices.Clone(step.Seqs)
	}
	return nil
}

// mailAfter returns the identity of MAIL for a cursor that sees some positions. offered counts only if the cursor reads on,
// because a write that landed late may have taken it past a marker of which the command does not know.
func mailAfter(body events.CursorBody, offered events.StreamIdentity, seen []uint64) events.StreamIdentity {
	if slices.ContainsFunc(seen, func(seq uint64) bool { return seq > body.Read }) {
		return offered
	}

	return body.Mail
}

// advance is a cursor between the steps of an AdvanceMail. It owns its Open.
type advance struct {
	events.CursorBody
	gone    map[uint64]bool // settled, and still in Open
	changed bool
}

// apply decides a step on a cursor that has only the mail which matters to it. On the whole cursor, a thousand turns
// that are stopped together would copy all open mail a thousand times.
func (a *advance) apply(step CursorCommand) error {
	seqs := slices.Concat(seenBy(step), a.Failed.Seqs)
	switch step := step.(type) {
	case SettleMail:
		seqs = append(seqs, step.Nak...)
	case FreeMail:
		for _, o := range a.Open {
			if o.Run == step.Run {
				seqs = append(seqs, o.Seq)
			}
		}
	}
	slices.Sort(seqs)
	part, at := a.CursorBody, []int(nil)
	part.Open = nil
	for _, seq := range slices.Compact(seqs) {
		if i, open := find(a.Open, seq); open && !a.gone[seq] {
			part.Open, at = append(part.Open, a.Open[i]), append(at, i)
		}
	}
	decided, err := decideStep(part, step)
	if err != nil || len(decided) == 0 {
		return err
	}
	_, _, after := decided[0].(events.CursorEvent).Cursor()
	for _, i := range at {
		if o, open := OpenMail(after.Open, a.Open[i].Seq); open {
			a.Open[i] = o
		} else {
			a.gone[a.Open[i].Seq] = true
		}
	}
	a.Tried, a.Failed, a.changed = after.Tried, after.Failed, true
	a.Unread, a.Gone = after.Unread, after.Gone

	return nil
}

func decideStep(body events.CursorBody, step CursorCommand) ([]events.Event, error) {
	const unbounded = math.MaxInt // a later step may make room
	switch step := step.(type) {
	case AttemptMail:
		return decideAttempt(body, step, unbounded)
	case SettleMail:
		step.Epoch = body.Epoch
		return decideSettle(body, step, false, unbounded)
	case HoldMail:
		return decideHold(body, step, unbounded)
	case FreeMail:
		return decideFree(body, step), nil
	}
	return nil, fmt.Errorf("a %T cannot share a write of the cursor of %s", step, body.Handle)
}
