package aggregates_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates"
)

// The holder made each command before its write about position 9 had landed. A cursor that has passed a marker without noting it
// takes MAIL for another stream.
func TestACursorNeverForgetsAMarker(t *testing.T) {
	const owner = "a:00000001"
	later := life
	later.MarkerSeq = 8
	later.MarkerID = "later"

	for _, cmd := range []aggregates.CursorCommand{
		aggregates.AttemptMail{Epoch: 1, Owner: owner, Mail: life, Seqs: []uint64{5}},
		aggregates.SettleMail{Epoch: 1, Owner: owner, Mail: life, Ack: []uint64{5}},
		aggregates.SettleMail{Epoch: 1, Owner: owner, Mail: life, Ack: []uint64{9}},
		aggregates.HoldMail{Epoch: 1, Owner: owner, Mail: life, Run: "r", Seqs: []uint64{5}},
		aggregates.AdvanceMail{Epoch: 1, Owner: owner, Mail: life, Attempt: []uint64{5}},
	} {
		m := newMailbox(t)
		m.do(open(1, owner))
		m.do(aggregates.SettleMail{Epoch: 1, Owner: owner, Mail: later, Seen: []uint64{5, 9}})

		if m.do(cmd); m.state.Mail != later {
			t.Errorf("after %T, the cursor knows the marker at %d", cmd, m.state.Mail.MarkerSeq)
		}
	}
}
