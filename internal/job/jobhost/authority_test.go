package jobhost_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestDecisionRecordsItsAuthority proves that an audit finds the revision and the role.
func TestDecisionRecordsItsAuthority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{Fleet: seattest.New(t, 15*time.Second), t: t}
		_, first, err := roster.Pack("company.yaml", []byte(rigCompany))
		r.must(nil, err)
		r.must(r.Op.Apply(t.Context(), first))
		r.takeOver()
		defer func() { r.node().kill(); <-r.node().Ended() }()
		decide := func(mail string, op operation.DecideJob, want events.JobAuthority) {
			op.ID = r.suspend(mail, callPay)
			r.must(r.operate(op))
			if got := r.reaches(op.ID, events.JobEnded).Authority; got != want {
				t.Errorf("%s has the authority %+v, want %+v", mail, got, want)
			}
		}
		decide("m1", operation.DecideJob{Verb: "approve"}, events.JobAuthority{Revision: 1, Access: "operate"})
		decide("m2", operation.DecideJob{Verb: "approve", Named: true}, events.JobAuthority{Revision: 1, Access: "decide"})
		decide("m3", operation.DecideJob{Verb: "deny", Admin: true}, events.JobAuthority{Revision: 1, Access: "admin"})
	})
}
