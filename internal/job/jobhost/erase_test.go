package jobhost_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
)

// erase requests a sender's erasure, which a node takes over, and returns what reports whether it is complete.
func (r *rig) erase(sender string) (done func() bool) {
	ctx, id := r.t.Context(), "era-"+events.Digest(sender)[:16]
	key, err := (&fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: r.Conn, Name: finder.KeyName}}).Get(ctx)
	if err != nil {
		r.t.Fatal(err)
	}
	r.must(nil, r.Op.RecordErasure(ctx, id, events.ErasureRequested{
		ID: id, Kind: events.EraseSender, Subject: finder.Key(key).Digest(events.EraseSender, sender), By: "ada", Reason: "asked",
	}, 0))
	return func() (done bool) {
		for e := range broker.FactsOf(r.Conn, events.StreamFleet).After(ctx, r.Subjects.Erasure(id), 0) {
			_, done = e.Event.(events.ErasureCompleted)
		}
		return done
	}
}

// wantGone fails if dev's memory, jobs or records have the text.
func (r *rig) wantGone(text string) {
	r.t.Helper()
	for _, st := range []events.Stream{events.StreamMemories, events.StreamTurns} {
		for _, e := range r.History(st) {
			if strings.Contains(fmt.Sprintf("%s", e.Event), text) { // %s shows bytes as text
				r.t.Errorf("%s still has %s", e.Subject, text)
			}
		}
	}
}

// shop takes orders, and counts them by what they are for.
type shop struct {
	mu     sync.Mutex
	orders map[string]int
	hangs  string // the order that gets no answer
}

func (s *shop) open(r *rig) {
	s.orders = map[string]int{}
	take := func(ctx context.Context, _ tool.Call, args struct{ For string }) (any, error) {
		s.mu.Lock()
		s.orders[args.For]++
		s.mu.Unlock()
		if args.For == s.hangs {
			<-ctx.Done()
			return nil, &tool.UnheardError{Err: ctx.Err()}
		}
		return "taken for " + args.For, nil
	}
	r.tools = []tool.Tool{tool.New("shop__order", "Orders.", true, take), tool.New("shop__refund", "Refunds.", true, take)}
}

func (s *shop) count(what string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.orders[what]
}

// writeAs posts a customer's mail into a conversation. Its id does not name her.
func (r *rig) writeAs(who, conversation string, plan ...string) (id string) {
	id = events.Digest(who)[:8]
	r.post(events.Mail{ID: id, Sender: "chat:" + who, Conversation: conversation, Data: asJSON(plan), Subject: "text of " + who})
	return id
}

func TestErasureRepeatsNoCallOfASharedTurn(t *testing.T) {
	for name, c := range map[string]struct {
		first, second string
		hangs         string
		crash         bool
	}{
		"she is first":                      {first: "zelda", second: "boris"},
		"he is first":                       {first: "boris", second: "zelda"},
		"his call is under way":             {first: "zelda", second: "boris", hangs: "boris"},
		"the node dies":                     {first: "boris", second: "zelda", crash: true},
		"the node dies during his own call": {first: "zelda", second: "boris", hangs: "boris", crash: true},
	} {
		t.Run(name, func(t *testing.T) {
			withSharedRig(t, func(r *rig) {
				s := &shop{hangs: c.hangs}
				s.open(r)
				goOn := make(chan struct{})
				r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
					for _, e := range req.Events {
						who := strings.TrimPrefix(e.Sender, "chat:")
						_ = makeCall(ctx, calls, fmt.Sprintf(`remember {"text":"%s has ordered"}`, who))
						_ = makeCall(ctx, calls, fmt.Sprintf(`shop__order {"For":%q}`, who))
					}
					select {
					case <-ctx.Done():
					case <-goOn:
					}
					return ctx.Err()
				})
				ids := map[string]string{c.first: r.writeAs(c.first, "c"), c.second: r.writeAs(c.second, "c")}
				r.takeOver()
				r.until("both have ordered", func() bool { return s.count(c.second) == 1 })
				if c.crash {
					r.node().kill()
					r.Advance(2 * r.TTL)
				}
				erased := r.erase("chat:zelda")
				if c.crash {
					r.takeOver()
				}
				r.until("she is erased", erased)
				r.wantGone("zelda")
				r.takeOver()
				close(goOn)
				if done := r.completion(ids["boris"]); done.Outcome != events.OutcomeDone || s.count("boris") != 1 {
					t.Errorf("his mail is %s after %d orders", done.Outcome, s.count("boris"))
				}
				for _, req := range r.requests() {
					if told, _ := json.Marshal(req.Before); len(req.Events) == 1 && strings.Contains(string(told), "zelda") {
						t.Errorf("his turn is told %s", told)
					}
				}
				unknown := slices.ContainsFunc(r.lastTurn().Before, func(p tool.Past) bool { return p.Outcome == events.CallUnknown })
				if unknown != (c.hangs != "") {
					t.Errorf("his turn is told %+v", r.lastTurn().Before)
				}
				r.until("the blank records are dropped", func() bool { return r.count(events.StreamMemories, "acme.memories.dev.call.*") == 0 })
				r.wantGone("zelda")
			})
		})
	}
}

// His mail runs again at once, and is done before the erasure gets to the records of the calls.
func TestHisHistoryKeepsTheCallsOfAStoppedSharedTurn(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		s := new(shop)
		s.open(r)
		r.apply(strings.Replace(sharedCompany, "approve: [send]", "approve: []", 1))
		r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
			if len(req.Events) == 2 {
				_ = makeCall(ctx, calls, callPay)
				_ = makeCall(ctx, calls, `shop__order {"For":"zelda"}`)
				<-ctx.Done()
			}
			return ctx.Err()
		})
		r.writeAs("zelda", "c")
		his := r.writeAs("boris", "c")
		r.takeOver()
		r.until("the order is made", func() bool { return s.count("zelda") == 1 })

		r.node().Conn.Faults.Refuse(events.StreamTurns, ">", 1<<30, events.ErrUnavailable) // the erasure waits for the turn's record
		erased := r.erase("chat:zelda")
		r.completion(his)
		r.Advance(40 * time.Second)
		if r.count(events.StreamMemories, "acme.memories.dev.call.*") == 0 {
			r.t.Error("the records of the calls are gone, although the erasure may have to search again")
		}

		r.takeOver()
		r.until("she is erased", erased)
		r.wantGone("zelda")
		r.until("the records are dropped", func() bool { return r.count(events.StreamMemories, "acme.memories.dev.call.*") == 0 })

		var calls []events.CallDone
		for _, e := range r.History(events.StreamMemories) {
			if episode, is := e.Event.(events.EpisodeRecorded); is && slices.Contains(episode.EventIDs, his) {
				calls = episode.Calls
			}
		}
		if len(calls) != 2 || calls[0].To != "" {
			r.t.Errorf("his turn has %+v, want both calls without their arguments", calls)
		}
	})
}

// The agent may have done anything for him, and no record would tell the next attempt.
func TestErasureFailsASharedTurnOfAnAgentThatActs(t *testing.T) {
	for _, lanes := range []string{"1", "4"} {
		withRig(t, 15*time.Second, func(r *rig) {
			r.apply(strings.Replace(sharedCompany, "{exec: [scripted]}", "{exec: [scripted], acts_outside: true}\n    concurrency: "+lanes, 1))
			r.onTurn(func(ctx context.Context, _ runner.Request, _ runner.Calls) error { <-ctx.Done(); return ctx.Err() })
			hers, his := r.writeAs("zelda", "c"), r.writeAs("boris", "c")
			r.takeOver()
			r.wantRan(hers, his)
			r.until("she is erased", r.erase("chat:zelda"))
			if c := r.completion(his); c.Outcome != events.OutcomeFailed || !strings.Contains(c.Why, "erased") {
				t.Errorf("his mail ended with %+v", c)
			}
			r.wantRan(hers, his)
			r.wantGone("zelda")
			r.until("no mail waits", func() bool { return r.count(events.StreamMail, r.Subjects.Mail("dev", "*")) == 0 })
		})
	}
}

func TestErasureEndsASharedJob(t *testing.T) {
	together := func(first, second string) func(*rig) {
		return func(r *rig) {
			r.writeAs(first, "c", callPay, callAsk)
			r.writeAs(second, "c", callPay, callAsk)
			r.takeOver()
		}
	}
	joining := func(first, second string) func(*rig) {
		return func(r *rig) {
			r.model.Store(true)
			r.takeOver()
			r.completion(r.writeAs(first, "c", callPay))
			r.completion(r.writeAs(second, "c", callPay))
		}
	}
	for name, begin := range map[string]func(*rig){
		"she is first": together("zelda", "boris"), "he is first": together("boris", "zelda"),
		"he has joined": joining("zelda", "boris"), "she has joined": joining("boris", "zelda"),
		"it has led to another job": func(r *rig) {
			together("zelda", "boris")(r)
			r.until("a job waits", func() bool { return len(r.jobs()) == 1 })
			r.must(r.decide(r.jobs()[0].ID(), job.Approve))
			r.until("a second job waits", func() bool { return len(r.jobs()) == 2 })
		},
	} {
		t.Run(name, func(t *testing.T) {
			withSharedRig(t, func(r *rig) {
				begin(r)
				r.Advance(r.TTL)
				open := slices.DeleteFunc(r.jobs(), func(j job.Record) bool { return !job.Open(j) })
				if len(open) != 1 {
					t.Fatalf("%d jobs are open", len(open))
				}
				other := r.request(events.Mail{ID: "other", Sender: "chat:carla", Conversation: "c"}, callSandbox)
				r.until("she is erased", r.erase("chat:zelda"))
				r.wantGone("zelda")
				if c := r.completion(job.FinishedID(open[0].ID())); c.Outcome != events.OutcomeStopped {
					t.Errorf("who follows his mail finds %+v", c)
				}
				blank := func(j job.Record) bool { _, is := job.BlankedCall(j); return is }
				if left := slices.DeleteFunc(r.jobs(), blank); len(left) != 1 || left[0].ID() != other {
					t.Errorf("left: %+v; want only %s", left, other)
				}
			})
		})
	}
}

// The versions of the job from before she joined it do not name her.
func TestErasureRevivesNoJobOfASeatWithoutAHolder(t *testing.T) {
	withSharedRig(t, func(r *rig) {
		r.takeOver()
		r.model.Store(true)
		r.completion(r.writeAs("boris", "c", callPay))
		r.completion(r.writeAs("zelda", "c", callPay))
		r.node().kill()
		r.revise("    supervisor: ada\n", "    supervisor: ada\n    placement: {node: nowhere}\n")
		r.boot(nil)
		r.until("she is erased", r.erase("chat:zelda"))
		if left := r.jobs(); len(left) > 0 {
			t.Errorf("left: %+v", left)
		}
	})
}

// Each record of the job is stored by its second send, and the first arrives after the erasure.
func TestALateCopyRevivesNoErasedJob(t *testing.T) {
	onOneNode(t, func(r *rig) {
		faults, records := r.node().Conn.Faults, r.Subjects.Job("dev", "*")
		for range 20 {
			faults.LandLate(events.StreamMemories, records, 1, time.Minute)
			faults.Slow(events.StreamMemories, records, 1, 0) // lets the repeat through
		}
		r.completion(r.writeAs("zelda", "c", callPay))
		r.until("she is erased", r.erase("chat:zelda"))
		faults.Settle()
		r.wantGone("zelda")
		if left := r.jobs(); len(left) > 0 {
			t.Errorf("left: %+v", left)
		}
	})
}

// dev asks a colleague once for each customer, and the colleague answers both questions with one job.
func TestErasureAnswersTheOtherQuestionOfASharedJob(t *testing.T) {
	for _, order := range [][]string{{"zelda", "boris"}, {"boris", "zelda"}} {
		withRig(t, 15*time.Second, func(r *rig) {
			const back = "  - {handle: back, runner: {exec: [scripted]}, supervisor: ada, approve: [send]%s}\n"
			front := strings.Replace(sharedCompany, "    approve: [send]\n", "", 1)
			r.apply(front + fmt.Sprintf(back, ", placement: {node: nowhere}"))
			r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
				if req.Seat == "back" {
					return makeCall(ctx, calls, callPay)
				}
				return nil
			})
			r.model.Store(true) // so that the second question joins the job of the first
			r.takeOver()
			answers := map[string]string{}
			for _, who := range order {
				answers[who] = r.completion(r.writeAs(who, "c", fmt.Sprintf(`ask {"to":"back","question":"May %s have it?"}`, who))).Next
			}
			r.apply(front + fmt.Sprintf(back, ""))
			r.until("back has worked", func() bool { return r.lastTurn().Seat == "back" })
			r.Advance(r.TTL)
			shared := false
			r.must(jobstore.Reader{Store: r.Conn}.Scan(t.Context(), "back", func(j job.Record) { shared = len(j.Mail) == 2 }))
			if !shared {
				t.Fatalf("the questions have shared no job: %q", r.ran())
			}

			r.until("she is erased", r.erase("chat:zelda"))
			r.wantGone("zelda")
			if c := r.completion(answers["boris"]); c.Outcome != events.OutcomeDone || !strings.Contains(string(c.Reply), "who was erased") {
				t.Errorf("his answer ended with %+v", c)
			}
			if slices.ContainsFunc(r.requests(), func(req runner.Request) bool { return req.Events[0].ID == answers["zelda"] }) {
				t.Error("her question was answered")
			}
		})
	}
}

// An earlier build has erased the job's chain, and left the job.
func TestJobOfAnErasedChainEnds(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id := r.suspend("q", callPay)
		var last uint64
		for _, e := range []events.Event{
			events.ErasureRequested{ID: "era-1", Kind: events.EraseSender, Subject: "digest", By: "ada", Reason: "asked"},
			events.ErasureFound{ID: "era-1", Chains: []string{events.ChainToken(r.job(id).Baggage.Chain)}},
			events.ErasureCompleted{ID: "era-1", Shared: []string{}},
		} {
			r.node().kill()
			r.must(nil, r.Op.RecordErasure(r.t.Context(), "era-1", e, last))
			msg, err := r.Conn.Stream(events.StreamFleet).Last(r.t.Context(), r.Subjects.Erasure("era-1"))
			r.must(nil, err)
			last = msg.Seq
		}
		r.takeOver()
		r.must(r.decide(id, job.Approve))
		if j := r.reaches(id, events.JobEnded); j.End != events.JobCancelled {
			t.Errorf("it ended as %s", j.End)
		}
		r.wantPayments(0)
		r.wantRan("q")
	})
}

// The holder dies between the parts of her job and its record.
func TestErasureRemovesAJobThatWasNeverRecorded(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		n := r.boot(func(n *rigNode, w events.Write, store func()) {
			store()
			if strings.Contains(w.Subject, "._jobs.") {
				n.kill()
			}
		})
		r.writeAs("zelda", "c", callPay)
		r.until("the node dies", n.dead.Load)
		erased := r.erase("chat:zelda")
		r.takeOver()
		r.until("she is erased", erased)
		r.wantGone("zelda")
	})
}
