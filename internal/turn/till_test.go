package turn_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	modelrunner "github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

const (
	roleTTL = 6 * time.Second
	// payTimeout is longer than the ages that the log clock tells apart.
	payTimeout = 100 * time.Second
)

// till is a fleet whose seat dev has a model. For the mail "order" it calls shop__pay, and then answers with what it knows
// of the call. It never finishes its answer to "riddle". For "more" it reads shop__paid, and pays unless that shows a payment. For
// "again" it pays whatever it knows. It answers other mail at once.
type till struct {
	*seattest.Fleet
	t     *testing.T
	model *modeltest.Server
	first *nodetest.Node
	paid  chan struct{} // a call returns when this is closed

	concurrency int

	mu     sync.Mutex // guards what follows
	stall  bool       // the model does not finish its answer after the call
	insist bool       // the model repeats a call whose outcome is unknown
	told   string     // what it was last told of such a call
	calls  []string   // what became of each
	landed bool       // shop__paid shows a payment

	reworded int // how often the model has asked again after a denial

	script []modeltest.Answer // what the model answers next, in place of the above
}

// atTill runs a test with each scheduler. It begins when the call is under way.
func atTill(t *testing.T, keys string, test func(*testing.T, *till)) {
	t.Helper()
	atTillIn(t, "ines", keys, test)
}

// atTillIn is atTill with the order in that conversation.
func atTillIn(t *testing.T, conversation, keys string, test func(*testing.T, *till)) {
	t.Helper()
	atIdleTill(t, keys, func(t *testing.T, s *till) {
		sayIn(t, s.Fleet, conversation, "order")
		if strings.Contains(keys, "approve") {
			s.approve(s.first)
		}
		s.Until(func() bool { return s.made() == "under way" })
		test(t, s)
	})
}

// atIdleTill is atTill before any mail.
func atIdleTill(t *testing.T, keys string, test func(*testing.T, *till)) {
	t.Helper()
	t.Parallel()
	for name, concurrency := range map[string]int{"serial": 1, "lanes": 4} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &till{Fleet: seattest.New(t, deskTTL), t: t, paid: make(chan struct{}), concurrency: concurrency}
				s.model = modeltest.New(llm.ChatCompletions, s.answer)
				leveltest.Raise(t, s.Conn)
				s.apply(keys)
				s.first = s.boot("a")
				s.Until(func() bool { return len(s.first.Held()) == 1 })
				test(t, s)
			})
		})
	}
}

const withKey = ", lease_ttl: 6s"

// atEachTill is atTill with and without lease_ttl.
func atEachTill(t *testing.T, test func(*testing.T, *till)) {
	t.Helper()
	t.Parallel()
	for name, keys := range map[string]string{"with lease_ttl": withKey, "without": ""} {
		t.Run(name, func(t *testing.T) { atTill(t, keys, test) })
	}
}

// apply gives the role these keys.
func (s *till) apply(keys string) {
	role := fmt.Sprintf("runner: {model: {prompt: Sell.}}, concurrency: %d%s", s.concurrency, keys)
	if err := nodetest.ApplyRoles(s.t.Context(), s.Fleet, func(string) string { return role }, events.RosterSeat{Handle: "dev"}); err != nil {
		s.t.Fatal(err)
	}
}

func (s *till) boot(id string) *nodetest.Node {
	pay := tool.Tool{Name: "shop__pay", Args: map[string]any{"type": "object"}, Outside: true, Hints: json.RawMessage(`{}`), Timeout: payTimeout}
	paid := tool.Tool{Name: "shop__paid", Args: pay.Args, Hints: json.RawMessage(`{"readOnlyHint":true}`), Timeout: payTimeout}
	ship := pay
	ship.Name = "shop__ship"
	n := nodetest.Start(s.t.Context(), s.Fleet, id, func(_ *nodetest.Node, g *node.Given) {
		g.WitnessDigest = events.WitnessDigest("the secret of " + id)
		g.LockDigest = events.RowKey("the lock of " + id)
		if s.first != nil && s.first.ID == id {
			g.Predecessors = []events.Incarnation{s.first.Self}
		}
		g.Tools = []tool.Tool{tool.OfServer(pay, s.pay), tool.OfServer(paid, s.showPaid), tool.OfServer(ship, s.showPaid)}
		g.Runner = func(company.Role) runner.Runner {
			return modelrunner.Model{Chat: s.model.Chat("m"), Task: "Sell.", Timeout: time.Hour}
		}
	})
	s.t.Cleanup(func() { n.Kill(); <-n.Ended() })
	return n
}

// approve lets the order's call be made.
func (s *till) approve(n *nodetest.Node) {
	if err := s.decide(n, "approve"); err != nil {
		s.t.Fatal(err)
	}
}

func (s *till) decide(n *nodetest.Node, verb string) error {
	s.Until(func() bool { return s.done("order") })
	c, _ := completed(s.t, s.Fleet, "order")

	return s.decideOn(n, c, verb)
}

// decideOn decides the job on which a turn has suspended.
func (s *till) decideOn(n *nodetest.Node, c events.TurnCompleted, verb string) error {
	decision := operation.DecideJob{ID: strings.TrimSuffix(c.Next, ".finished"), Verb: verb, Admin: true}
	_, err := n.Up().Operator().Operate(s.t.Context(), operation.Act{Actor: "ann", Reason: "it is due"}, decision)

	return err
}

func (s *till) answer(r modeltest.Request) modeltest.Answer {
	s.mu.Lock()
	defer s.mu.Unlock()
	if script := s.script; len(script) > 0 {
		s.script = script[1:]
		return script[0]
	}

	var turn struct {
		Events []struct{ ID string }
		Before []tool.Past `json:"before"`
	}
	switch last := r.Last(); {
	case last.Role == llm.Tool && s.stall:
		return modeltest.Answer{Text: "One moment, please.", Fault: modeltest.Stalled}
	case s.insist && strings.Contains(last.Content, "denied"):
		s.reworded++
		s.told += last.Content
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__pay", Args: fmt.Sprintf(`{"memo":"try %d"}`, s.reworded)}}}
	case last.Role == llm.Tool && last.Content != "false":
		return modeltest.Answer{Text: "step " + last.Content}
	case last.Role == llm.Tool:
	case json.NewDecoder(strings.NewReader(last.Content)).Decode(&turn) != nil:
		return modeltest.Answer{Text: "Hello."}
	case strings.HasPrefix(turn.Events[0].ID, "again"):
		if len(turn.Before) > 0 {
			s.told += turn.Before[0].Why
		}
	case strings.HasPrefix(turn.Events[0].ID, "riddle"):
		return modeltest.Answer{Text: "Let me think.", Fault: modeltest.Stalled}
	case turn.Events[0].ID == "more":
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__paid"}}}
	case turn.Events[0].ID != "order":
		return modeltest.Answer{Text: "Hello."}
	case len(turn.Before) > 0 && (!s.insist || turn.Before[0].Outcome != events.CallUnknown):
		s.told = turn.Before[0].Why
		return modeltest.Answer{Text: fmt.Sprintf("row %s %s", turn.Before[0].Outcome, string(turn.Before[0].Value))}
	}
	return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__pay"}}}
}

func (s *till) pay(ctx context.Context, _ json.RawMessage) (json.RawMessage, error) {
	s.mu.Lock()
	i := len(s.calls)
	s.calls = append(s.calls, "under way")
	s.mu.Unlock()
	var err error
	how := "returned"
	select {
	case <-s.paid:
	case <-ctx.Done():
		how, err = "cut", &tool.UnheardError{Err: context.Cause(ctx)}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls[i] = how
	return json.RawMessage(`4711`), err
}

func (s *till) showPaid(context.Context, json.RawMessage) (json.RawMessage, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return json.Marshal(s.landed)
}

// set changes what mu guards.
func (s *till) set(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

func (s *till) made() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Join(s.calls, ", ")
}

func (s *till) stalls(stall bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stall = stall
}

// think lets the call return, and leaves the turn in its next request. A later request is answered.
func (s *till) think() {
	s.stalls(true)
	close(s.paid)
	s.Advance(time.Second)
	s.stalls(false)
}

// lapse cuts the first node off until it has lost the seat.
func (s *till) lapse() {
	s.first.Conn.Faults.CutOff(true)
	s.Until(func() bool { return len(s.first.Held()) == 0 })
}

func (s *till) done(id string) bool {
	_, ok := completed(s.t, s.Fleet, id)
	return ok
}

// want waits for the order's completion, and returns how long that took.
func (s *till) want(reply string, attempts int, calls string) time.Duration {
	s.t.Helper()
	took := s.Until(func() bool { return s.done("order") })
	c, _ := completed(s.t, s.Fleet, "order")
	if want := `{"text":"` + reply + `"}`; string(c.Reply) != want || c.Attempts != attempts || s.made() != calls {
		s.t.Errorf("replied %s (%s) in attempt %d, with the calls %q; want %s, %d, %q", c.Reply, c.Why, c.Attempts, s.made(), want, attempts, calls)
	}
	return took
}

func TestLostLeaseContinuesAtItsStep(t *testing.T) {
	atEachTill(t, func(_ *testing.T, s *till) {
		s.think()
		s.lapse()
		s.first.Conn.Faults.CutOff(false)
		s.want("step 4711", 1, "returned")
	})
}

func TestCrashSpendsAnAttempt(t *testing.T) {
	atEachTill(t, func(_ *testing.T, s *till) {
		s.think()
		s.first.Kill()
		s.boot("b")
		s.want("step 4711", 2, "returned")
	})
}

func TestMoveWaitsOneLeaseForAModel(t *testing.T) {
	atTill(t, withKey, func(t *testing.T, s *till) {
		b := s.boot("b")
		s.Advance(time.Second)
		s.think()
		began := time.Now()
		if err := s.first.Stop(); err != nil {
			t.Fatal(err)
		}
		s.want("step 4711", 1, "returned")
		if took := time.Since(began); took < roleTTL || took > roleTTL+2*time.Second || len(b.Held()) != 1 {
			t.Errorf("the move took %v", took)
		}
		if s.first.Log.Count("turn_made_way") != 1 {
			t.Errorf("the turn did not make way:\n%s", s.first.Log)
		}
	})
}

// leave has the first node begin to stop, and checks that it still holds the seat three leases later.
func (s *till) leave(calls string) {
	s.t.Helper()
	s.boot("b")
	s.Advance(time.Second)
	go s.first.Stop()
	s.Advance(3 * roleTTL)
	if len(s.first.Held()) != 1 || s.made() != calls || s.first.Log.Count("turn_made_way") > 0 {
		s.t.Fatalf("holds %q, with the calls %q:\n%s", s.first.Held(), s.made(), s.first.Log)
	}
}

func TestMoveWithoutTheKeyWaitsForAModel(t *testing.T) {
	atTill(t, "", func(_ *testing.T, s *till) {
		s.think()
		s.leave("returned")
	})
}

func TestMoveCutsNoApprovedCallShort(t *testing.T) {
	atTill(t, withKey+", approve: [shop__pay]", func(_ *testing.T, s *till) { s.leave("under way") })
}

func TestMoveCutsNoCallShort(t *testing.T) {
	atTill(t, withKey, func(t *testing.T, s *till) {
		sayIn(t, s.Fleet, "otto", "riddle") // ending its turn would not bring the move closer
		s.leave("under way")
		close(s.paid)
		if took := s.want("step 4711", 1, "returned"); took > 2*time.Second {
			t.Errorf("went on %v after the call", took)
		}
		if c, _ := completed(t, s.Fleet, "order"); c.Owner.NodeID() != "b" {
			t.Errorf("%s completed the turn", c.Owner)
		}
	})
}

func TestFencedModelTurnThatHasActedContinues(t *testing.T) {
	atEachTill(t, func(t *testing.T, s *till) {
		s.think()
		if _, err := s.Op.Fence(t.Context(), events.SeatLease("dev"), 1, "stuck", "ops"); err != nil {
			t.Fatal(err)
		}
		s.want("step 4711", 1, "returned")
	})
}

// The streams elect their leaders one by one, so the cursor can take writes while the ledger does not.
func TestReplyThatTheLedgerMissedIsGivenByTheNextTenure(t *testing.T) {
	atEachTill(t, func(t *testing.T, s *till) {
		s.first.Conn.Faults.Refuse(events.StreamWork, ">", 1000, events.ErrUnavailable)
		s.boot("b")
		close(s.paid)
		s.Advance(time.Second)
		if _, err := s.Op.Fence(t.Context(), events.SeatLease("dev"), 1, "stuck", "ops"); err != nil {
			t.Fatal(err)
		}
		s.Until(func() bool { return s.first.Log.Count("completion_unwritten") > 0 })
		s.Advance(time.Second)
		s.first.Kill()
		s.Advance(3 * deskTTL)
		if !s.done("order") || s.made() != "returned" {
			t.Errorf("done: %v, with the calls %q", s.done("order"), s.made())
		}
	})
}

const trip = 40 * time.Millisecond

// farStore takes a round trip for each message of a mailbox. Faults.Delay slows only writes.
type farStore struct{ broker.Store }

func (s farStore) Stream(st events.Stream) broker.Stream {
	if st != events.StreamMail {
		return s.Store.Stream(st)
	}
	return farStream{s.Store.Stream(st)}
}

type farStream struct{ broker.Stream }

func (s farStream) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	retry.Sleep(ctx, trip)
	return s.Stream.Next(ctx, filter, from)
}

func TestFirstTurnDoesNotWaitUntilASlowLinkHasBroughtAllMail(t *testing.T) {
	const backlog = 100
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, deskTTL)
		leveltest.Raise(t, f.Conn)
		role := func(string) string { return "runner: {echo: {}}, concurrency: 100" }
		if err := nodetest.ApplyRoles(t.Context(), f, role, events.RosterSeat{Handle: "dev"}); err != nil {
			t.Fatal(err)
		}
		for i := range backlog {
			sayIn(t, f, fmt.Sprint("c", i), fmt.Sprint("m", i))
		}
		n := nodetest.Start(t.Context(), f, "a", func(_ *nodetest.Node, g *node.Given) { g.Store = farStore{g.Store} })
		defer func() { n.Kill(); <-n.Ended() }()
		tripsUntil := func(line string) (trips int) {
			for ; n.Log.Count(line) == 0; trips++ {
				if trips == 1000 {
					t.Fatalf("no %s:\n%s", line, n.Log)
				}
				f.Advance(trip)
			}
			return trips
		}
		tripsUntil("seat_claimed")
		if trips := tripsUntil("turn_started"); trips > backlog/2 {
			t.Errorf("the first turn began %d round trips after the claim", trips)
		}
	})
}
