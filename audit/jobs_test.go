package audit_test

import (
	"testing"

	"github.com/seat-tenure/tenure/audit"
	"github.com/seat-tenure/tenure/events"
)

func TestJobViolations(t *testing.T) {
	made := events.JobRecorded{
		Handle: "dev", Key: events.RowKey("job"), Change: "1", Epoch: 2, Owner: beta, Kind: events.JobApproval,
		State: events.JobEnded, End: events.JobCompleted, Tool: "shop__refund", Approved: true, Spent: true, Sandbox: events.JobLaunch{Launch: 2},
	}
	for name, change := range map[string]func(*events.JobRecorded){
		"former holder":   func(j *events.JobRecorded) { j.Epoch, j.Owner = 1, alpha },
		"reopened":        func(j *events.JobRecorded) { j.State, j.End = events.JobReady, "" },
		"other arguments": func(j *events.JobRecorded) { j.Args.Bytes = []byte(`{"eur":9000}`) },
		"reversed":        func(j *events.JobRecorded) { j.Approved = false },
		"unspent":         func(j *events.JobRecorded) { j.Spent = false },
		"earlier launch":  func(j *events.JobRecorded) { j.Sandbox.Launch = 1 },
		"never approved":  func(j *events.JobRecorded) { j.Key, j.Approved = events.RowKey("other"), false },
	} {
		t.Run(name, func(t *testing.T) {
			illegal{audit.RuleMemory, func(h *history) (events.Stream, uint64) {
				twoHolders(h)
				h.row(2, beta, made)
				j := made
				change(&j)
				return events.StreamMemories, h.row(j.Epoch, j.Owner, j)
			}}.found(t)
		})
	}
}
