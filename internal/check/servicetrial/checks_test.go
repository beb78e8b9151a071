package servicetrial_test

import (
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/internal/check/poll"
)

func (o order) metFault() bool { return o >= calmOrders }

func (tr *trial) checkAllCopiesWorked() {
	for _, c := range tr.service.copies {
		replies := len(tr.mocks.replied.of(c.name()))
		tr.t.Logf("%s has written %d replies", c.name(), replies)
		if replies == 0 {
			tr.t.Errorf("%s has done no work", c.name())
		}
	}
}

// checkCustomers checks what the world outside Tenure has seen. No refund may be missing, because the only calls that
// a fault interrupts have already reached the shop.
func (tr *trial) checkCustomers() {
	var unknown, repeated int
	for o := range tr.sent {
		if got := tr.mocks.refunds.of(o); !slices.Equal(got, []refund{o.refund()}) {
			tr.t.Errorf("%v has the refunds %v, want one", o, got)
		}

		answers := slices.Compact(tr.mocks.posts.of(o.id()))
		mayBeUnknown := o.metFault() && o.plan().stage == inShop
		switch {
		case len(answers) != 1 || answers[0].Outcome != "done":
			tr.t.Errorf("%v has the answers %+v, want one that is done", o, answers)
		case mayBeUnknown && answers[0].Reply == o.unknownNotice():
			unknown++
		case answers[0].Reply != o.receipt():
			tr.t.Errorf("%v has the reply %q, want %q", o, answers[0].Reply, o.receipt())
		}

		if len(tr.mocks.asked.of(o)) > 1 {
			repeated++
		} else if o.metFault() && o.plan() == (plan{stage: afterCall}) {
			tr.t.Errorf("the model did not ask for the refund of %v again, so the trial proves nothing", o)
		}
	}
	tr.t.Logf("of %d refunds, the model asked for %d more than once, and %d were reported as unknown", tr.sent, repeated, unknown)
}

// checkRecords waits for each record, since a turn's last steps are written after its answer.
func (tr *trial) checkRecords() {
	for o := range tr.sent {
		poll.UntilNil(tr.t, limit, pause, o.String()+" is on record", func() error { return tr.checkRecord(o) })
	}
}

// checkRecord fails unless the order took the expected turns, and one attempt finished it with the expected version.
func (tr *trial) checkRecord(o order) error {
	const explain = `query($id: ID!) { explainTurn(handle: "support", eventId: $id) { turns { attempts { outcome version } } } }`
	type turn struct {
		Attempts []struct{ Outcome, Version string }
	}
	got, err := ask[struct{ ExplainTurn struct{ Turns []turn } }](tr, explain, map[string]any{"id": o.id()})
	if err != nil {
		return err
	}

	turns := got.ExplainTurn.Turns
	wantTurns := 1
	if o.plan().approval {
		wantTurns = 2
	}
	if len(turns) != wantTurns {
		return fmt.Errorf("its turns are %+v, want %d", turns, wantTurns)
	}

	var finishedBy []string
	for _, attempt := range turns[len(turns)-1].Attempts {
		if attempt.Outcome == "completed" {
			finishedBy = append(finishedBy, attempt.Version)
		}
	}
	if len(finishedBy) != 1 || !slices.Contains(o.versions(), finishedBy[0]) {
		return fmt.Errorf("its turns are %+v, want the last completed once, by one of %v", turns, o.versions())
	}

	return nil
}

// versions returns those that may have answered the order.
func (o order) versions() []string {
	switch {
	case !o.metFault():
		return []string{"v1"}
	case o < calmOrders+ordersPerFault && o.plan().stage == inShop: // a second attempt does not wait for the rollout's end
		return []string{"v1", "v2"}
	}

	return []string{"v2"}
}
