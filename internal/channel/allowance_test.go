package channel_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestTheApologyFitsItsReason(t *testing.T) {
	refused := &allowance.Refusal{Seat: "desk", Kind: allowance.Sender, Resource: allowance.Turns}
	for why, want := range map[string]string{
		refused.Error(): "I have reached a limit", job.WhyShared: "may already have been done", "it broke": channel.Notice(channel.KindApology),
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &channel.Router{
				Outbox: channel.NewOutbox(new(channeltest.Journal), new(seattest.Records).Logger()),
				Role:   func(context.Context, string) (company.Role, bool) { return desk, true },
				Fence:  func(string, uint64) error { return nil },
			}
			f := newFake(channel.SameID)
			r.Add(f)
			go r.Outbox.Run(t.Context())
			failed := events.TurnCompleted{EventIDs: []string{"m"}, Outcome: events.OutcomeFailed, Why: why}
			r.Deliver(t.Context(), turn.Delivery{ReplyTo: "fake:ada", Completion: failed})
			synctest.Wait()
			if got := f.received(); !slices.ContainsFunc(got, func(text string) bool { return strings.Contains(text, want) }) {
				t.Errorf("for %q she got %q", why, got)
			}
		})
	}
}
