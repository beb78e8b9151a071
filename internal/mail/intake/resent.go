package intake

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// maxCopySearch is among how many waiting mails a copy of parked mail is looked for.
const maxCopySearch = 64

// Ledger asks the log's leader for a completion; *commands.Shell does.
type Ledger interface {
	Completed(ctx context.Context, handle, eventID string) (events.TurnCompleted, bool, error)
}

// An Inbox returns the oldest mail that waits for a seat behind a position, and whether that is all.
type Inbox func(ctx context.Context, handle string, after uint64, limit int) (mail []outcome.WaitingMail, complete bool)

// MaybeResent returns the Intake.Resent of a running node. What cannot be read counts as a copy.
func MaybeResent(ledger Ledger, inbox Inbox) func(context.Context, projections.Parked) bool {
	return func(ctx context.Context, p projections.Parked) bool {
		later, complete := inbox(ctx, p.Handle, p.MailSeq, maxCopySearch)
		if !complete || slices.ContainsFunc(later, func(w outcome.WaitingMail) bool { return w.ID == p.EventID }) {
			return true
		}
		_, ran, err := ledger.Completed(ctx, p.Handle, p.EventID) // a copy leaves the inbox before the view has its completion
		return ran || err != nil
	}
}
