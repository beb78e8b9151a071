package jobhost_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestOnlyTheHolderCallsOffAJobAsItHasSeenIt(t *testing.T) {
	seen := job.Record{
		Handle: "dev", Key: events.RowKey("ready"), Kind: events.JobSandbox, State: events.JobReady, Deferred: true,
		Spec: &events.SandboxSpec{Command: []string{"work"}},
		Mail: []events.JobMail{{EventIDs: []string{"first"}, Completed: true}},
	}
	joined := seen
	joined.Mail = []events.JobMail{seen.Mail[0], {EventIDs: []string{"later"}, Completed: true}}

	for name, c := range map[string]struct {
		epoch uint64
		now   job.Record
		ends  bool
	}{
		"the holder":      {floorTenure.Epoch, seen, true},
		"another tenure":  {floorTenure.Epoch + 1, seen, false},
		"mail has joined": {floorTenure.Epoch, joined, false},
	} {
		withJobs(t, name, func(h *floorHost) {
			err := h.CallOff(h.t.Context(), c.epoch, seen, "it is closed")
			if isHolder := c.epoch == floorTenure.Epoch; (err == nil) != isHolder {
				h.t.Errorf("got the error %v", err)
			}

			stored := h.stored.Load()
			if ended := stored != nil && job.CalledOff(*stored); ended != c.ends {
				h.t.Errorf("called off: %t, want %t", ended, c.ends)
			}
		}, c.now)
	}
}
