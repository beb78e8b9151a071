package jobhost_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestAChangeKeepsToBindingsAndTotals(t *testing.T) {
	const keys = boundSender + `    rules:
      - {tool: shop__refund, when: "args.eur > 50", then: require_approval}
      - {tool: shop__refund, total: {of: args.eur, day: 100}, then: deny}
`
	underRules(t, keys, func(r *rig, got func() string) {
		r.request(events.Mail{ID: "1", Sender: "kim", Conversation: "a"}, refundOf(30))
		r.request(events.Mail{ID: "2", Sender: "kim", Conversation: "b"}, refundOf(60))
		id := r.jobs()[0].ID()
		for args, want := range map[string]string{
			`{"eur":55,"who":"lee"}`: "only the requester's own value may be in who",
			`{"eur":71,"who":"kim"}`: "denied by rules[1]",
		} {
			for _, dry := range []bool{true, false} {
				act := operation.Act{Actor: "ada", DryRun: dry}
				op := operation.DecideJob{ID: id, Verb: string(job.Change), Text: args}
				_, err := r.node().Up().Operator().Operate(r.t.Context(), act, op)
				if !errcode.Is(err, errcode.Denied) || !strings.Contains(err.Error(), want) || r.job(id).State != events.JobWaiting {
					r.t.Fatalf("%s: got %v, want %q and a job that waits", args, err, want)
				}
			}
		}
		r.must(nil, r.change(id, `{"eur":70,"who":"kim"}`))
		r.wantResume(id, `"outcome":"made"`)
		if err := r.change(id, `{"eur":70,"who":"kim"}`); err != nil { // although the total is full now
			r.t.Errorf("the same change again: %v", err)
		}
		if want := `{"eur":30,"who":"kim"} {"eur":70,"who":"kim"}`; got() != want {
			r.t.Errorf("the shop got %s, want %s", got(), want)
		}
	})
}

// The rig has no tools of the shop, so each entry matches none, as a misspelt one would. No turn is needed to find that.
func TestASeatWithAMisspeltEntryDoesNotComeUp(t *testing.T) {
	for _, keys := range []string{refundTiers, boundSender} {
		withRig(t, 15*time.Second, func(r *rig) {
			r.apply(unguarded + keys)
			n := r.boot(nil)
			r.Advance(r.TTL)
			if held := n.Held(); len(held) > 0 || !strings.Contains(n.Log.String(), "rules or bind: ") {
				r.t.Errorf("with %s it holds %q", keys, held)
			}
		})
	}
}

// The agent's repeat of what it first asked for must not be made beside the changed call.
func TestAModelJoinsTheJobWhoseCallWasChanged(t *testing.T) {
	for name, doc := range map[string]string{"send needs approval": rigCompany, "a revision has freed send": unguarded} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(r *rig) {
				r.model.Store(true)
				first := r.request(events.Mail{ID: "1", Conversation: "c"}, "send "+payment("120", ""))
				r.apply(doc)
				r.Advance(r.TTL)
				changed := make(chan struct{})
				r.onTurn(func(context.Context, runner.Request, runner.Calls) error { <-changed; return nil })
				r.post(events.Mail{ID: "2", Conversation: "c", Data: asJSON([]string{"send " + payment("120", "")})})
				err := r.change(first, payment("50", ""))
				close(changed)
				r.must(nil, err)
				if r.wantPayments(1); len(r.jobs()) != 1 {
					r.t.Errorf("there are %d jobs, want 1", len(r.jobs()))
				}
			})
		})
	}
}

// Only a rule can be about who asks. What approve has stopped waits for everybody.
func TestAJobWithoutARuleHoldsTheEqualCallOfAnotherRequester(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.request(events.Mail{ID: "1", Sender: "kim", Conversation: "a"}, callPay)
		r.apply(unguarded)
		r.Advance(r.TTL)
		r.request(events.Mail{ID: "2", Sender: "lee", Conversation: "b"}, callPay)
		r.wantPayments(0)
	})
}
