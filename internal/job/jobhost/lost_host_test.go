package jobhost_test

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// A frozenHost has been absent for a minute, and lets each read time out.
type frozenHost struct{}

func (frozenHost) Absence(context.Context, sandbox.Ref) time.Duration { return time.Minute }

func (frozenHost) Read(ctx context.Context, _ sandbox.Ref, _ sandbox.File, _ int64) (sandbox.Chunk, error) {
	<-ctx.Done()
	return sandbox.Chunk{}, ctx.Err()
}

func TestAStopAsksAFrozenHostOnlyIfTheRouterWould(t *testing.T) {
	for name, c := range map[string]struct {
		checkpoint, lostAfter time.Duration
		asks, stops           bool
	}{
		"without checkpoints":     {0, time.Hour, true, true},
		"with checkpoints":        {5 * time.Second, time.Hour, false, false},
		"ended by itself":         {0, time.Minute, false, true},
		"ended, with checkpoints": {5 * time.Second, time.Minute, false, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			machine := &sandboxtest.Fake{}
			charged := false
			d := jobhost.Deps{Worker: &turn.Worker{}, Company: func() (c company.Company) { return c }}
			d.Store = seattest.New(t, 15*time.Second).Conn
			d.Coding = coding.Deps{Store: d.Store, Hosts: frozenHost{}, Sandboxes: machine}
			d.Coding.Exited = func(context.Context, commands.Tenure, job.Record, json.RawMessage) { charged = true }
			d.Coding.Steps = coding.StepDeps{
				Enabled: func() bool { return true },
				Copied:  func(context.Context, events.LaunchRecorded) (c events.LaunchCopied, _ error) { return c, nil },
				Append:  func(context.Context, events.LaunchCopied, events.LaunchRecorded) error { return nil },
			}

			spec := &events.SandboxSpec{LostAfter: events.MillisOf(c.lostAfter), Model: &events.ModelProviderSpec{}, Checkpoint: events.MillisOf(c.checkpoint)}
			j := job.Record{Conversation: "c", Mail: []events.JobMail{{EventIDs: []string{"m"}}}, Spec: spec, Sandbox: events.JobLaunch{Launch: 1}}
			began := time.Now()
			err := d.Perform(t.Context(), commands.Tenure{}, j, job.Effect{Kind: job.Stop, Sandbox: j.Sandbox})

			if waited := time.Since(began); (waited > 0) != c.asks || (machine.Polls() > 0) != c.asks {
				t.Errorf("%s: the stop took %v and %d polls", name, waited, machine.Polls())
			}
			if (err == nil) != c.stops || charged != c.stops {
				t.Errorf("%s: got %v; charged is %v", name, err, charged)
			}
		})
	}
}
