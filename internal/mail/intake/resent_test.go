package intake_test

import (
	"context"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// afterParking is a seat's inbox and ledger after the mail m1 was parked.
type afterParking struct {
	waits     string // the id of a later mail
	more, ran bool
	err       error // of the ledger
}

func (a afterParking) Completed(context.Context, string, string) (events.TurnCompleted, bool, error) {
	return events.TurnCompleted{}, a.ran, a.err
}

func (a afterParking) inbox(context.Context, string, uint64, int) ([]outcome.WaitingMail, bool) {
	return []outcome.WaitingMail{{Mail: events.Mail{ID: a.waits}}}, !a.more
}

func TestMaybeResent(t *testing.T) {
	for seat, want := range map[afterParking]bool{
		{waits: "m2"}:                false,
		{waits: "m1"}:                true,
		{more: true}:                 true,
		{ran: true}:                  true,
		{err: events.ErrUnavailable}: true,
	} {
		if got := intake.MaybeResent(seat, seat.inbox)(t.Context(), projections.Parked{EventID: "m1"}); got != want {
			t.Errorf("%+v: got %v, want %v", seat, got, want)
		}
	}
}
