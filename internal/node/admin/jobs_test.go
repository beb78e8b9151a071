package admin_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node/admin"
)

// waitingApproval is a fleet's only job. It counts the decisions that reach its holder.
type waitingApproval struct{ decided int }

func (*waitingApproval) Get(context.Context, string, string) (job.Record, error) {
	return job.Record{Handle: "dev", Kind: events.JobApproval, State: events.JobWaiting, Tool: "shop__refund", Args: job.Text(`{"eur":120}`)}, nil
}

func (w *waitingApproval) Decide(context.Context, string, uint64, job.Decision) (uint64, error) {
	w.decided++
	return 1, nil
}

func (*waitingApproval) Intervene(context.Context, string, uint64, job.Intervention) (job.Intervened, error) {
	return job.Intervened{}, nil
}

// holderOfDev returns the operator of the node that holds the seat dev. If raised, the fleet has the highest level.
func holderOfDev(t *testing.T, raised bool) *admin.Operator {
	t.Helper()
	f := seattest.New(t, time.Minute)
	f.Seats("dev")
	if raised {
		leveltest.Raise(t, f.Conn)
	}
	self := f.Boot("a")
	shell := commands.New(seattest.NewLog(f.Conn), f.Conn.Subjects(), self)
	old := func(uint64) (time.Duration, bool) { return time.Hour, true }
	if _, err := shell.Claim(t.Context(), events.SeatLease("dev"), commands.Claim{TTL: time.Minute, Protocol: 4}, old); err != nil {
		t.Fatal(err)
	}
	c, err := company.Parse("company.yaml", []byte(`{company: {name: Acme}, roles: [{handle: dev, runner: {echo: {}}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	return &admin.Operator{Deps: admin.Deps{
		Self: self, Store: f.Conn, Shell: shell, Now: clock.FromTime, Log: new(seattest.Records).Logger(),
		Company: func() (company.Company, bool) { return c, true },
	}}
}

// unknownAtFirst is a job that the log has, and that its holder does not know at the first decision.
type unknownAtFirst struct {
	waitingApproval
	erased bool // then the log lacks it from that decision on
}

var errUnknownJob = errcode.New(errcode.UnknownJob, "the job does not exist")

func (u *unknownAtFirst) Get(ctx context.Context, handle, id string) (job.Record, error) {
	if u.erased && u.decided > 0 {
		return job.Record{}, errUnknownJob
	}
	return u.waitingApproval.Get(ctx, handle, id)
}

func (u *unknownAtFirst) Decide(context.Context, string, uint64, job.Decision) (uint64, error) {
	if u.decided++; u.decided == 1 {
		return 0, errUnknownJob
	}
	return 1, nil
}

func TestADecisionWaitsUntilTheHolderHasANewJob(t *testing.T) {
	for _, erased := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			o := holderOfDev(t, true)
			o.Jobs = &unknownAtFirst{erased: erased}
			_, err := o.Operate(t.Context(), operation.Act{Actor: "ann"}, operation.DecideJob{ID: "job-1", Verb: string(job.Approve)})
			if erased && !errcode.Is(err, errcode.UnknownJob) || !erased && err != nil {
				t.Errorf("erased: %t; got %v", erased, err)
			}
		})
	}
}
