package jobhost_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

type instalment struct {
	Part string `json:"part"`
	Memo int    `json:"memo,omitempty"`
}

// withCrashedProgram has a program pay a deposit, and then the rest with its attempt as the memo. Its node dies during the second
// payment for the mail q1, whose plan is to ask ada afterwards. The test gets the approval of the possible repeat.
func withCrashedProgram(t *testing.T, first func(runner.Request, runner.Calls), test func(r *rig, id string, paid *atomic.Int64)) {
	t.Helper()
	withRig(t, 15*time.Second, func(r *rig) {
		var paid atomic.Int64
		r.tools = []tool.Tool{tool.New("pay", "Pays.", true, func(ctx context.Context, _ tool.Call, _ instalment) (any, error) {
			if paid.Add(1) == 2 {
				<-ctx.Done()
			}

			return "paid", ctx.Err()
		})}
		r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
			first(req, calls)
			if req.Resume != nil {
				return nil
			}
			if req.Events[0].ID == "q1" {
				if err := makeCall(ctx, calls, `pay {"part":"deposit"}`); err != nil {
					return err
				}
			} else {
				req.Attempt = 2 // so that it repeats the request of q1
			}

			return makeCall(ctx, calls, fmt.Sprintf(`pay {"part":"rest","memo":%d}`, req.Attempt))
		})

		r.takeOver()
		r.ask("q1", callAsk)
		r.until("the second payment is under way", func() bool { return paid.Load() == 2 })
		r.takeOver()

		test(r, r.jobAfter("q1"), &paid)
	})
}

// jobAfter returns the job on which the turn for a mail has suspended.
func (r *rig) jobAfter(mail string) string {
	r.t.Helper()
	next := r.completion(mail).Next
	for _, j := range r.jobs() {
		if job.FinishedID(j.ID()) == next {
			return j.ID()
		}
	}
	r.t.Fatalf("no job follows %s", mail)

	return ""
}

func TestAProgramKeepsItsWorkOverTwoDecisions(t *testing.T) {
	withCrashedProgram(t, func(runner.Request, runner.Calls) {}, func(r *rig, id string, paid *atomic.Int64) {
		for _, verb := range []job.Verb{job.Approve, job.Deny} {
			r.must(r.decide(id, verb))
			id = r.jobAfter(job.FinishedID(id))
		}
		if j := r.job(id); j.Tool == "pay" || paid.Load() != 3 {
			r.t.Fatalf("after %d payments it waits for %s %s", paid.Load(), j.Tool, j.Args.Bytes)
		}
		if first, last := r.requests()[0].WorkKey, r.lastTurn().WorkKey; last != first {
			r.t.Errorf("the work key %s has become %s", first, last)
		}

		r.must(r.decide(id, job.Answer))
		r.wantResume(id)
		if results := r.lastTurn().Resume.Results; len(results) > 0 {
			r.t.Errorf("it is reminded of %d results that it has never read", len(results))
		}
	})
}

// payTwoOrders has a program pay for the sender of its last mail, with its attempt as the time. Later attempts take the orders in
// reverse. The second payment hangs until its node dies, and the shop refuses all further ones.
func (r *rig) payTwoOrders() (tried *atomic.Int64) {
	tried = new(atomic.Int64)
	r.tools = []tool.Tool{tool.New("pay", "Pays.", true, func(ctx context.Context, _ tool.Call, _ instalment) (any, error) {
		switch tried.Add(1) {
		case 1:
			return "paid", nil
		case 2:
			<-ctx.Done()
			return nil, ctx.Err()
		}

		return nil, tool.Refuse("pay", "the till is closed")
	})}

	r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
		orders := []int{41, 42}
		if tried.Load() > 0 {
			slices.Reverse(orders)
		}

		for _, order := range orders {
			sender := req.Events[len(req.Events)-1].Sender
			if err := makeCall(ctx, calls, fmt.Sprintf(`pay {"part":"%s %d at %d"}`, sender, order, req.Attempt)); err != nil {
				return err
			}
		}

		return nil
	})

	return tried
}

// The program begins with the payment whose outcome is unknown. A denial confirms that one, and the other gets its result.
func TestOneDenialSettlesAProgramWithATimestamp(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		tried := r.payTwoOrders()
		r.takeOver()
		r.ask("q1")
		r.until("the second payment is under way", func() bool { return tried.Load() == 2 })
		r.takeOver()

		id := r.jobAfter("q1")
		if j := r.job(id); !strings.Contains(string(j.Args.Bytes), "42 at 2") || !strings.Contains(j.Why, "42 at 1") {
			r.t.Fatalf("the question is about %s: %s", j.Args.Bytes, j.Why)
		}

		r.must(r.decide(id, job.Deny))
		if done := r.completion(job.FinishedID(id)); done.Outcome != events.OutcomeDone || done.Next != "" || tried.Load() != 2 {
			r.t.Errorf("after %d tries, the work is %s, and goes on in %q", tried.Load(), done.Outcome, done.Next)
		}
	})
}

// Ben's erasure would not find a copy of his calls in a job that has only Ann's mail.
func TestNoQuestionShowsACallForAnotherCustomer(t *testing.T) {
	withSharedRig(t, func(r *rig) {
		tried := r.payTwoOrders()
		r.post(events.Mail{ID: "q1", Source: "bank", Conversation: "c", Sender: "app:ann", Data: []byte("[]")})
		r.post(events.Mail{ID: "q2", Source: "bank", Conversation: "c", Sender: "app:ben", Data: []byte("[]")})
		r.takeOver()
		r.until("the second payment is under way", func() bool { return tried.Load() == 2 })

		r.node().kill()
		done := events.TurnCompleted{
			Handle: "dev", EventID: "q2", EventIDs: []string{"q2"}, WorkKey: "k", Epoch: 1, Owner: "older:0000000a", Outcome: events.OutcomeDone,
		}
		w, err := events.Encode(r.Subjects, events.Meta{ID: "q2", Source: done.Owner, Time: time.Now()}, done)
		r.must(nil, err)
		r.must(r.Conn.Stream(events.StreamWork).Append(t.Context(), w))
		r.takeOver()

		id := r.jobAfter("q1")
		for range 2 {
			j := r.job(id)
			if kept := fmt.Sprintf("%s %s %s", j.Args.Bytes, j.Why, j.Context.Bytes); strings.Contains(kept, "app:ben") {
				r.t.Fatalf("the job has %s", kept)
			}
			r.must(r.decide(id, job.Deny))
			id = r.jobAfter(job.FinishedID(id))
		}
	})
}

// Each mail's node dies during a payment, and both then ask for the same call.
func TestAProgramRunsAgainAlthoughAnotherJobHasItsCall(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		var tried atomic.Int64
		r.tools = []tool.Tool{tool.New("pay", "Pays.", true, func(ctx context.Context, _ tool.Call, _ instalment) (any, error) {
			tried.Add(1)
			<-ctx.Done()

			return nil, ctx.Err()
		})}
		r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
			if req.Attempt == 1 {
				return makeCall(ctx, calls, fmt.Sprintf(`pay {"part":%q}`, req.Events[0].ID))
			}

			return makeCall(ctx, calls, `pay {"part":"rest"}`)
		})

		r.takeOver()
		var id string
		for i, mail := range []string{"q1", "q2"} {
			r.ask(mail)
			r.until("the payment is under way", func() bool { return tried.Load() > int64(i) })
			r.takeOver()
			id = r.jobAfter(mail)
		}

		r.must(r.decide(id, job.Deny))
		r.completion(job.FinishedID(id))
		if got := r.lastTurn(); got.Events[0].ID != "q2" || tried.Load() != 2 {
			r.t.Errorf("after %d tries, the program has read %s", tried.Load(), got.Events[0].ID)
		}
	})
}

func TestAProgramThatListsItsToolsReadsTheDecision(t *testing.T) {
	lists := func(_ runner.Request, calls runner.Calls) { calls.ListedTools() }
	withCrashedProgram(t, lists, func(r *rig, id string, _ *atomic.Int64) {
		r.must(r.decide(id, job.Deny))
		r.wantResume(id, `"outcome":"denied"`)
	})
}

// To run the first turn again would leave the second mail unread.
func TestAProgramReadsTheMailThatJoinedAPossibleRepeat(t *testing.T) {
	joins := func(req runner.Request, calls runner.Calls) {
		if req.Events[0].ID == "q2" {
			calls.ExpectModel()
		}
	}
	withCrashedProgram(t, joins, func(r *rig, id string, _ *atomic.Int64) {
		r.ask("q2")
		if joined := r.jobAfter("q2"); joined != id {
			r.t.Fatalf("the second mail waits for %s, not %s", joined, id)
		}

		r.must(r.decide(id, job.Approve))
		r.wantResume(id, `"joined":{"events":[{"id":"q2"`)
	})
}

// The agent's author has asked for this approval, so the program expects its result.
func TestAPossibleRepeatThatNeedsApprovalAnywayDoesNotRunAgain(t *testing.T) {
	for keys, reason := range map[string]string{
		`approve: [shop__pay]`: "approval required: job-",
		`rules: [{tool: shop__pay, when: "args.part == 'rest'", then: require_approval, reason: it is large}]`: "it is large",
	} {
		withRig(t, 15*time.Second, func(r *rig) {
			var tried atomic.Bool
			r.tools = []tool.Tool{tool.New("shop__pay", "Pays.", true, func(ctx context.Context, _ tool.Call, _ instalment) (any, error) {
				tried.Store(true)
				<-ctx.Done()

				return nil, ctx.Err()
			})}

			var told atomic.Value
			r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
				if !tried.Load() {
					return makeCall(ctx, calls, `shop__pay {"part":"deposit"}`)
				}
				if req.Resume == nil {
					told.Store(fmt.Sprint(makeCall(ctx, calls, `shop__pay {"part":"rest"}`)))
				}

				return nil
			})

			r.takeOver()
			r.ask("q1")
			r.until("the payment is under way", tried.Load)
			r.apply(strings.Replace(rigCompany, "approve: [send]", keys, 1))
			r.takeOver()

			id := r.jobAfter("q1")
			if got := fmt.Sprint(told.Load()); !strings.Contains(got, reason) || !strings.Contains(r.job(id).Why, "deposit") {
				r.t.Errorf("with %s, the program is told %q, and the person %q", keys, got, r.job(id).Why)
			}
			r.must(r.decide(id, job.Deny))
			r.wantResume(id, `"outcome":"denied"`)
		})
	}
}

// A revision has freed the tool, so the second call waits only because the first does.
func TestACallThatWaitsForAnotherJobIsNoPossibleRepeat(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.suspend("q1", callPay)
		r.apply(strings.Replace(rigCompany, "approve: [send]", "approve: []", 1))
		r.Advance(r.TTL)

		var told atomic.Value
		r.onTurn(func(ctx context.Context, _ runner.Request, calls runner.Calls) error {
			told.Store(fmt.Sprint(makeCall(ctx, calls, callPay)))
			return nil
		})
		r.ask("q2")
		r.completion("q2")
		if got := fmt.Sprint(told.Load()); !strings.HasPrefix(got, "approval required: job-") {
			r.t.Errorf("the program is told %q", got)
		}
	})
}

func TestAFailedCallHidesNoRewordedOneThatMayHavePaid(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		var tried atomic.Int64
		r.tools = []tool.Tool{tool.New("pay", "Pays.", true, func(ctx context.Context, _ tool.Call, _ instalment) (any, error) {
			if tried.Add(1) == 1 {
				return nil, errors.New("no such part")
			}
			<-ctx.Done()

			return nil, ctx.Err()
		})}
		r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
			err := makeCall(ctx, calls, `pay {"part":"first"}`)
			if err != nil && req.Attempt > 1 {
				return err
			}

			return makeCall(ctx, calls, `pay {"part":"rest"}`)
		})

		r.takeOver()
		r.ask("q1", callAsk)
		r.until("the second payment is under way", func() bool { return tried.Load() == 2 })
		r.takeOver()
		if why := r.job(r.jobAfter("q1")).Why; !strings.Contains(why, `"rest"`) {
			r.t.Errorf("the warning is %q", why)
		}
	})
}
