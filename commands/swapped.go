package commands

import (
	"context"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// Swapped returns the events.ErrSwapped with which the takeover of one of the company's seats would fail, or nil. It needs no
// tenure. A cursor that cannot be read or checked now is left to its takeover.
func (c *Cursors) Swapped(ctx context.Context) error {
	newest, _, _ := c.shell.Company(ctx) // without it, there is no seat to check
	company, _ := newest.Event.(events.CompanyApplied)
	same := &sameMail{mail: c.mail}
	for seats := range slices.Chunk(company.Seats, seatsPerHint) {
		if err := c.swappedAmong(ctx, seats, same); err != nil {
			return err
		}
	}

	return nil
}

// seatsPerHint keeps the seats' cursors within what one request for hints may name.
const seatsPerHint = 256

func (c *Cursors) swappedAmong(ctx context.Context, seats []events.RosterSeat, same *sameMail) error {
	var subjects []string
	for _, seat := range seats {
		subjects = append(subjects, c.shell.cursorSubjects(seat.Handle)...)
	}

	hinted := *c.shell
	hinted.log = hintedLog{c.shell.log, c.shell.log.Hints(ctx, events.StreamCursor, subjects)}
	reading := hinted.Cursors(c.mail)

	for _, seat := range seats {
		for _, box := range events.Mailboxes {
			now, err := reading.read(ctx, seat.Handle, box)
			if err != nil || !now.Exists {
				continue
			}
			if err := same.check(ctx, now.Mail, now.Read); errors.Is(err, events.ErrSwapped) {
				return err
			}
		}
	}

	return nil
}
