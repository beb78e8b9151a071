package aggregates

import (
	"fmt"
	"math"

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
	body.Mail = cmd.Mail
	if len(cmd.Seen) > 0 {
		body = see(body, cmd.Seen, nil)
	}
	changed := ahead || body.Read != read
	steps := cmd.Steps
	if len(cmd.Attempt) > 0 {
		steps = append(steps[:len(steps):len(steps)], AttemptMail{Seqs: cmd.Attempt})
	}
	for _, step := range steps {
		decided, err := decideStep(body, step)
		if err != nil {
			return nil, err
		}
		if len(decided) > 0 {
			_, _, body.CursorSnapshot = decided[0].(events.CursorEvent).Cursor()
			changed = true
		}
	}
	body.Grouped = len(body.Open) > groupAbove
	switch {
	case len(body.Open) > max(MaxWideMail, before):
		return nil, &FullError{body.Handle, before}
	case len(cmd.Attempt) > 0:
		return []events.Event{events.CursorAttempted{CursorBody: body}}, nil
	case changed:
		return []events.Event{events.CursorSettled{CursorBody: body}}, nil
	}
	return nil, nil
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
