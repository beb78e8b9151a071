package coding_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
)

// A provider's start outlives its node, so a successor that comes at once finds the sandbox missing.
func TestMissingSandboxIsNotLostWhileAFormerHolderMayStartIt(t *testing.T) {
	for name, c := range map[string]struct {
		held      time.Duration
		own, lost bool
	}{
		"during the start":    {held: sandbox.StartTakes - time.Second},
		"after the start":     {held: sandbox.StartTakes, lost: true},
		"after its own start": {own: true, lost: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				spec := &events.SandboxSpec{Provider: []string{"cloud"}}
				j := job.Launch(job.Record{Handle: "dev", Key: events.RowKey("m"), Kind: events.JobSandbox, Spec: spec}, "box", "", time.Now())
				ref := coding.Ref(j, j.Sandbox)

				fleet := seattest.New(t, 15*time.Second)
				boxes := &sandboxtest.Fake{}
				seat := &oneJob{j: j}
				launcher := seat.launcher(t.Context(), &coding.Deps{Store: fleet.Conn, Sandboxes: boxes}, 2)
				if c.own {
					launcher.Start(t.Context(), j.Key, sandbox.Input{})
					_ = boxes.Stop(t.Context(), ref)
				}
				fleet.Advance(c.held)

				_ = launcher.Reported(t.Context(), ref.Report(sandbox.EventLost, sandbox.Status{}))
				if lost := seat.last.Outcome == events.JobLost; lost != c.lost {
					t.Errorf("the launch is lost: %t, want %t", lost, c.lost)
				}
			})
		})
	}
}
