package jobhost_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/seat/seattest"
	"github.com/seat-tenure/tenure/turn"
)

// A frozenHost has been absent for a minute, and lets each read time out.
type frozenHost struct{}

func (frozenHost) Absence(context.Context, sandbox.Ref) time.Duration { return time.Minute }

func (frozenHost) Read(ctx context.Context, _ sandbox.Ref, _ sandbox.File, _ int64) (sandbox.Chunk, error) {
	<-ctx.Done()
	return sandbox.Chunk{}, ctx.Err()
}

// Without sandbox.checkpoint the router still sends the stop, so the steps have to be asked for first.
func TestAStopWaitsForNoStepsOfAFrozenHost(t *testing.T) {
	for checkpoint, asks := range map[time.Duration]bool{5 * time.Second: false, 0: true} {
		synctest.Test(t, func(t *testing.T) {
			d := jobhost.Deps{Hosts: frozenHost{}, Sandboxes: &sandboxtest.Fake{}, Worker: &turn.Worker{}, Company: func() (c company.Company) { return c }}
			d.Store = seattest.New(t, 15*time.Second).Conn
			d.Steps = jobhost.StepDeps{
				Enabled: func() bool { return true },
				Copied:  func(context.Context, events.LaunchRecorded) (c events.LaunchCopied, _ error) { return c, nil },
				Append:  func(context.Context, events.LaunchCopied, events.LaunchRecorded) error { return nil },
			}

			spec := &events.SandboxSpec{LostAfter: events.MillisOf(time.Hour), Model: &events.ModelProviderSpec{}, Checkpoint: events.MillisOf(checkpoint)}
			j := job.Record{Conversation: "c", Mail: []events.JobMail{{EventIDs: []string{"m"}}}, Spec: spec}
			began := time.Now()
			err := d.Perform(t.Context(), commands.Tenure{}, j, job.Effect{Kind: job.Stop})
			if waited := time.Since(began); (err == nil) != asks || (waited > 0) != asks {
				t.Errorf("with checkpoint %v, the stop took %v: %v", checkpoint, waited, err)
			}
		})
	}
}
