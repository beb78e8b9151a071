package coding_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/coding"
)

// A holder that has just thawed still has its context and its old records. Until the handover, the version of the checkpoint
// would not stop its write either.
func TestOnlyTheHolderOfALaunchWritesItsCheckpoint(t *testing.T) {
	const held = 2
	for name, c := range map[string]struct {
		epoch  uint64
		launch int // in the holder's newest record
		state  events.JobState
		writes bool
	}{
		"the holder":      {held, 1, events.JobRunning, true},
		"a former holder": {held - 1, 1, events.JobRunning, false},
		"after a retry":   {held, 2, events.JobRunning, false},
		"after the end":   {held, 1, events.JobEnded, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				j := job.Record{Handle: "dev", Key: events.RowKey("m"), State: events.JobRunning, Sandbox: events.JobLaunch{ID: "box", Launch: 1}}
				now := j
				now.State = c.state
				now.Sandbox.Launch = c.launch

				conn := seattest.New(t, 15*time.Second).Conn
				leveltest.Raise(t, conn)
				d := &coding.Deps{Store: conn, Blobs: &blob.Store{Broker: conn}}
				d.Repositories.Fence = func(_ string, epoch uint64) error {
					if epoch != held {
						return runner.ErrFenced
					}
					return nil
				}

				launcher := (&oneJob{j: now}).launcher(t.Context(), d, c.epoch)
				before, _ := conn.Stream(events.StreamBlobs).Info(t.Context())
				err := launcher.SwapFirstCheckpoint(t.Context(), j, job.Checkpoint{Launch: 1, Number: 1, Work: []byte("work")})
				after, _ := conn.Stream(events.StreamBlobs).Info(t.Context())
				if wrote := after.Last > before.Last; wrote != c.writes || (err == nil) != c.writes {
					t.Errorf("it has written: %t, with the error %v", wrote, err)
				}
			})
		})
	}
}
