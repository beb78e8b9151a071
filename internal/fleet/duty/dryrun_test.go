package duty_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// TestRetireDryRun proves that a dry run is refused as the retirement would be, and
// otherwise ends before anything is written.
func TestRetireDryRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.register("dev", "ops")
		w.apply("ops")
		w.send("dev", events.Inbox)
		n := w.node("a", usual)
		ctx := commands.DryRun(t.Context())
		if _, err := n.mailboxes.Retire(ctx, "ops", true); !errcode.Is(err, errcode.SeatPresent) {
			t.Errorf("a seat of the company: %v", err)
		}
		if _, err := n.mailboxes.Retire(ctx, "dev", false); !errcode.Is(err, errcode.InGrace) {
			t.Errorf("in its grace: %v", err)
		}
		if _, err := n.mailboxes.Retire(ctx, "dev", true); !errors.Is(err, commands.ErrDryRun) {
			t.Errorf("with nothing in its way: %v", err)
		}
		if s, box := w.saga("dev"); s.Last != 0 || box.State != aggregates.MailboxRegistered || w.kept("dev") != 1 {
			t.Errorf("afterwards: %+v, record %v, %d mails", s, box.State, w.kept("dev"))
		}
	})
}
