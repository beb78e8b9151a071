package jobhost_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

func TestOneVisitorHasFewOpenJobs(t *testing.T) {
	onOneNode(t, func(r *rig) {
		for name, want := range map[string]int{"web:dev:user:1": job.MaxOpenVisitor, "web:dev:user:2": job.MaxOpenVisitor, "web:kim": 7} {
			before := len(r.jobs())
			for i := range 7 {
				r.post(events.Mail{ID: fmt.Sprint(name, i), Baggage: events.Baggage{Scope: "sender:" + name}, Data: asJSON([]string{callAsk})})
			}
			if r.Advance(time.Second); len(r.jobs())-before != want {
				t.Errorf("%s has %d jobs, want %d", name, len(r.jobs())-before, want)
			}
		}
	})
}

func TestVisitorsAtOnceLeaveRoomForOtherJobs(t *testing.T) {
	onOneNode(t, func(r *rig) {
		shared := strings.Replace(rigCompany, "[scripted]", "[scripted], keep_alive: 1m, multiplex: true", 1)
		r.apply(shared + fmt.Sprintf("    concurrency: %d\n", job.MaxOpenWeb+3))
		r.Advance(r.TTL)
		var refused atomic.Int64
		r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
			if err := makeCall(ctx, calls, callAsk); err != nil && strings.Contains(err.Error(), "open jobs") {
				if refused.Add(1); req.Events[0].ID == "other" {
					t.Error(err)
				}
			}
			<-ctx.Done() // no job is stored
			return ctx.Err()
		})
		for i := range job.MaxOpenWeb + 2 {
			r.post(events.Mail{ID: fmt.Sprint("m", i), Baggage: events.Baggage{ReplyTo: fmt.Sprint("web:dev:visitor:", i)}, Data: asJSON(nil)})
		}
		r.Advance(time.Second)
		r.post(events.Mail{ID: "other", Data: asJSON(nil)})
		if r.Advance(time.Second); refused.Load() != 2 {
			t.Errorf("%d were refused", refused.Load())
		}
	})
}
