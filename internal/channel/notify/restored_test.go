package notify_test

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// hasEveryPost is a channel in which each search succeeds.
type hasEveryPost struct{ *postOffice }

func (hasEveryPost) Traits() channel.Traits { return channel.Traits{Resend: channel.LookUp} }

func (hasEveryPost) Find(context.Context, channel.Post) (string, error) { return "id", nil }

func TestARestoredFleetDoesNotTellOfAFailedCallAgain(t *testing.T) {
	c, err := company.Parse("", fmt.Appendf(nil, officeDoc, company.ViaSlack))
	if err != nil {
		t.Fatal(err)
	}

	for age, want := range map[time.Duration]int{time.Hour: 0, time.Second: 1} {
		synctest.Test(t, func(t *testing.T) {
			slack := hasEveryPost{&postOffice{sent: make(chan channel.Post, 1)}}
			outbox := channel.NewOutbox(new(channeltest.Journal), slog.New(slog.DiscardHandler))
			outbox.LostUntil = time.Now().Add(-time.Minute)
			s := &notify.Service{
				Sender: &notify.Sender{Company: func() company.Company { return c }, Slack: slack, Outbox: outbox},
				Sends:  func(string) bool { return true },
			}

			call := alarm.Call{Job: "job-1", Seat: "desk", Tool: "shop__refund", Approver: "ada", At: time.Now().Add(-age)}
			for !s.TellApprover(t.Context(), alarm.State{Calls: []alarm.Call{call}}.List()[0]) {
				retry.Sleep(t.Context(), time.Second)
			}

			if got := len(slack.sent); got != want {
				t.Errorf("a call that failed %v ago caused %d notices, want %d", age, got, want)
			}
		})
	}
}
