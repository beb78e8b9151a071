package notify_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
)

func TestANoticeToAnApproverIsGivenUpAfterADay(t *testing.T) {
	const day = 24 * time.Hour

	for name, c := range map[string]struct {
		age, outage time.Duration // of the call and of the channel
		want        int
	}{
		"a recent call":  {age: day - time.Minute, want: 1},
		"an old call":    {age: day + time.Minute},
		"a short outage": {outage: day - 10*time.Minute, want: 1},
		"a long outage":  {outage: day + time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := &office{t: t, doc: fmt.Sprintf(officeDoc, company.ViaEmail), down: errDown}
				o.revise("", "")
				outbox := channel.NewOutbox(new(channeltest.Journal), slog.New(slog.DiscardHandler))
				go outbox.Run(t.Context())
				s := &notify.Service{
					Sender: &notify.Sender{Company: func() company.Company { return o.company }, Email: o, Outbox: outbox},
					Sends:  func(string) bool { return true },
				}

				call := alarm.Call{Job: "job-1", Seat: "desk", Tool: "shop__refund", Approver: "ada", At: time.Now().Add(-c.age)}
				failed := alarm.State{Calls: []alarm.Call{call}}.List()[0]
				s.TellApprover(t.Context(), failed)
				<-time.After(c.outage) // in the bubble

				o.mu.Lock()
				o.down = nil
				o.mu.Unlock()
				<-time.After(time.Hour)

				if !s.TellApprover(t.Context(), failed) {
					t.Error("the notice is still under way")
				}

				o.mu.Lock()
				defer o.mu.Unlock()
				if got := strings.Count(o.got.String(), `mailto:ada: "An approved call has failed`); got != c.want {
					t.Errorf("ada got %d notices, want %d: %s", got, c.want, &o.got)
				}
			})
		})
	}
}
