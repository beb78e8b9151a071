package service_test

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

func (o order) metFault() bool  { return o >= calmOrders }
func (o order) metFreeze() bool { return o >= calmOrders+2*ordersPerFault }

// mayBeUnknown reports whether the holder was killed or frozen during the order's call. The rollout only breaks the
// service's connections, which does not interrupt a call.
func (o order) mayBeUnknown() bool {
	return o >= calmOrders+ordersPerFault && o.plan().stage == inShop
}

// mustBeAskedAgain reports whether an attempt that the fault ended had asked for the refund.
func (o order) mustBeAskedAgain() bool {
	if o.plan().stage == lateCall {
		return o.metFreeze()
	}
	return o.metFault() && o.plan() == plan{stage: afterCall}
}

// text returns the reply without its number.
func (p post) text() string {
	text, _, _ := strings.Cut(p.Reply, numberMark)
	return text
}

func (tr *trial) checkAllCopiesWorked() {
	for _, c := range tr.service.copies {
		replies := len(tr.mocks.replied.of(c.name()))
		tr.T.Logf("%s has written %d replies", c.name(), replies)
		if replies == 0 {
			tr.T.Errorf("%s has done no work", c.name())
		}
	}
}

// checkCustomers checks what the world outside Tenure has seen. No refund may be missing, because the only calls that
// a fault interrupts have already reached the shop.
func (tr *trial) checkCustomers() {
	var unknown, repeated int
	for o := range tr.sent {
		if got := tr.mocks.refunds.of(o); !slices.Equal(got, []refund{o.refund()}) {
			tr.T.Errorf("%v has the refunds %v, want one", o, got)
		}

		answers := slices.Compact(tr.mocks.posts.of(o.id()))
		switch {
		case len(answers) != 1 || answers[0].Outcome != "done":
			tr.T.Errorf("%v has the answers %+v, want one that is done", o, answers)
		case o.mayBeUnknown() && answers[0].text() == o.unknownNotice():
			unknown++
		case answers[0].text() != o.receipt():
			tr.T.Errorf("%v has the reply %q, want %q", o, answers[0].Reply, o.receipt())
		}

		if len(tr.mocks.asked.of(o)) > 1 {
			repeated++
		} else if o.mustBeAskedAgain() {
			tr.T.Errorf("the model did not ask for the refund of %v again, so the trial proves nothing", o)
		}
	}
	tr.T.Logf("of %d refunds, the model asked for %d more than once, and %d were reported as unknown", tr.sent, repeated, unknown)
}

// checkUsage checks that the service has charged at least the answer that ended each order.
func (tr *trial) checkUsage() {
	got, err := ask[struct{ Usage []struct{ Tokens int64 } }](tr, `{ usage(handle: "support") { tokens } }`, nil)
	tr.Check(err)
	want := int64(tr.sent) * (modeltest.Usage.Input + modeltest.Usage.Output)
	if len(got.Usage) == 0 || got.Usage[0].Tokens < want {
		tr.T.Errorf("the usage is %+v, want at least %d tokens", got.Usage, want)
	}
}

// checkRecords waits for each record, since a turn's last steps are written after its answer.
func (tr *trial) checkRecords() {
	for o := range tr.sent {
		poll.UntilNil(tr.T, limit, pause, o.String()+" is on record", func() error { return tr.checkRecord(o) })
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
	if o.plan().approval || (o.mayBeUnknown() && len(turns) == 2) { // a person was asked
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
	if !slices.Equal(finishedBy, []string{o.version()}) {
		return fmt.Errorf("its turns are %+v, want the last completed once, by %s", turns, o.version())
	}

	return nil
}

// version returns the one that must have answered the order. The model, the approver and the shop are released only
// after the rollout, so no old copy can finish an order of that wave.
func (o order) version() string {
	if o.metFault() {
		return "v2"
	}
	return "v1"
}
