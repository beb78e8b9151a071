package node_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
)

// crashDuringRefund kills the node while the shop has the refund for the mail m. It returns the id of the mail that
// continues the work once a person has decided about the repeat.
func (d *serviceDesk) crashDuringRefund() (next string) {
	d.write("m")
	d.Until(func() bool { return d.paid.Load() == 1 })
	d.node.twin.Kill()
	d.start("b")

	return d.completion("m").Next
}

// The program knows nothing of jobs, and takes its arguments from its turn.
func TestAProgramGetsItsTurnAgainAfterADecision(t *testing.T) {
	agent := func(t *servicetest.Turn) {
		var line struct {
			WorkKey string `json:"work_key"`
			Before  []struct{ Outcome string }
		}
		_ = json.Unmarshal([]byte(t.Line), &line) // the server has read it

		args := fmt.Sprintf(`{"why":%q}`, t.Text()+line.WorkKey)
		ok := strings.Contains(t.Call("shop__refund", args), `"ok":true`) && strings.Contains(t.Call("shop__refund", "{}"), `"ok":true`)
		t.Done(fmt.Sprint(t.Text(), " ", ok, " ", t.Attempt, " ", t.Resume != nil, " ", line.Before))
	}

	for decision, want := range map[string]struct {
		paid  int64
		reply string
	}{"approveJob": {3, `"m true 3 false [{made}]"`}, "denyJob": {2, `"m true 3 false [{made}]"`}} {
		t.Run(decision, func(t *testing.T) {
			atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
				next := d.crashDuringRefund()
				d.decide(decision + `(id: %q, reason: "I have looked")`)
				if c := d.completion(next); string(c.Reply) != want.reply || d.paid.Load() != want.paid {
					t.Errorf("the reply is %s after %d payments: %s", c.Reply, d.paid.Load(), c.Why)
				}
			})
		})
	}
}

func TestAProgramWithAModelReadsTheDecision(t *testing.T) {
	agent := func(t *servicetest.Turn) {
		t.Call("list_tools", "{}")
		if t.Resume == nil {
			t.Call("shop__refund", "{}")
		}
		t.Done(fmt.Sprint(strings.Contains(t.Line, `"outcome":"denied"`)))
	}

	atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
		next := d.crashDuringRefund()
		d.decide(`denyJob(id: %q, reason: "it was made")`)
		if c := d.completion(next); string(c.Reply) != `"true"` {
			t.Errorf("it has read of the denial: %s", c.Reply)
		}
	})
}

// rewording refunds an order in new words each time, and fails at any error.
func rewording() func(*servicetest.Turn) {
	var words atomic.Int64

	return func(t *servicetest.Turn) {
		if result := t.Call("shop__refund", fmt.Sprintf(`{"why":"wording %d"}`, words.Add(1))); strings.Contains(result, `"ok":true`) {
			t.Done(result)
		} else {
			t.Write(`"type":"failed","why":"no refund"`)
		}
	}
}

func TestAProgramThatAlwaysRewordsGoesOnAfterADenial(t *testing.T) {
	for approvals, want := range map[int64]string{0: "A person has confirmed", 1: "paid", 7: "paid"} {
		t.Run(fmt.Sprint(approvals, " approvals"), func(t *testing.T) {
			atServiceDesk(t, rewording(), func(t *testing.T, d *serviceDesk) {
				next := d.crashDuringRefund()
				for range approvals {
					d.decide(`approveJob(id: %q, reason: "it was not made")`)
					next = d.completion(next).Next
				}

				d.Advance(time.Second)
				d.graphql(`{jobs(states: [WAITING]) {edges {node {background {message}}}}}`, `"message":"m"`)
				d.decide(`denyJob(id: %q, reason: "it was made")`)
				if c := d.completion(next); !strings.Contains(string(c.Reply), want) || d.paid.Load() != 1+approvals {
					t.Errorf("the reply is %s after %d refunds: %s", c.Reply, d.paid.Load(), c.Why)
				}

				d.Advance(time.Second)
				listed := fmt.Sprintf(`"edges":\[(\{"node":\{"tool":"shop__refund"\}\},?){%d}\]`, max(approvals, 1)) // the node died during the first, which only a confirmation shows
				d.graphql(`{callsBetween(handle: "support", outcomes: [MADE]) {edges {node {tool}}}}`, listed)
			})
		})
	}
}

func TestALapseConfirmsNoCall(t *testing.T) {
	atServiceDesk(t, rewording(), func(t *testing.T, d *serviceDesk) {
		c := events.TurnCompleted{Next: d.crashDuringRefund()}
		for range 10 {
			d.Advance(time.Minute)
			c = d.completion(c.Next)
		}

		if c.Outcome != events.OutcomeFailed || c.Next != "" || d.paid.Load() != 1 {
			t.Errorf("%s after %d refunds, and %q follows", c.Outcome, d.paid.Load(), c.Next)
		}
	}, "concurrency:", "decide_within: 1m\n    concurrency:")
}

func TestAProgramThatNeedsTheResultOfAConfirmedCallFailsOnce(t *testing.T) {
	agent := func(t *servicetest.Turn) {
		t.Call("shop__refund", "{}")
		t.Write(`"type":"failed","why":"the result has no number"`)
	}

	atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
		next := d.crashDuringRefund()
		d.decide(`denyJob(id: %q, reason: "it was made")`)
		if c := d.completion(next); c.Outcome != events.OutcomeFailed || c.Attempts != 1 {
			t.Errorf("%s after %d attempts", c.Outcome, c.Attempts)
		}
	})
}
