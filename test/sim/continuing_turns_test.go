package sim_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

const (
	bankTimeout  = 100 * time.Second
	restartAfter = 3 * time.Second
)

// A bankFleet has three nodes with the default lease, witnesses and supervisors. The agent of its seat pays invoices at a bank,
// which works on a payment whatever becomes of the caller, and shows it only when it is done.
type bankFleet struct {
	*seattest.Fleet
	t       *testing.T
	seed    uint64
	resumes bool

	nodes map[string]*nodetest.Node
	all   []*nodetest.Node
	back  map[string]time.Time // when the killed nodes restart

	mu       sync.Mutex // guards what follows
	dead     map[*nodetest.Node]bool
	dying    []*nodetest.Node // their witnesses are yet to speak
	crashes  []time.Time
	payments map[string][]time.Time // when each is done, by invoice
	told     int                    // attempts that heard of a call under way
}

// atBank plays a story with both kinds of runner and of scheduler.
func atBank(t *testing.T, seed uint64, story func(*testing.T, *bankFleet)) {
	for _, resumes := range []bool{false, true} {
		for _, concurrency := range []int{1, 4} {
			t.Run(fmt.Sprint("seed=", seed, ",resumes=", resumes, ",concurrency=", concurrency), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					b := &bankFleet{
						Fleet: seattest.New(t, defaultTTL), t: t, seed: seed, resumes: resumes,
						nodes: map[string]*nodetest.Node{}, back: map[string]time.Time{}, dead: map[*nodetest.Node]bool{}, payments: map[string][]time.Time{},
					}
					defer b.close()
					b.open(concurrency)
					story(t, b)
				})
			})
		}
	}
}

func (b *bankFleet) open(concurrency int) {
	leveltest.Raise(b.t, b.Conn)
	role := func(string) string { return fmt.Sprint("runner: {exec: [simulated]}, concurrency: ", concurrency) }
	if err := nodetest.ApplyRoles(b.t.Context(), b.Fleet, role, events.RosterSeat{Handle: "clerk"}); err != nil {
		b.t.Fatal(err)
	}

	for _, id := range []string{"a", "b", "c"} {
		b.boot(id)
	}
	b.pass(10 * time.Second)
}

func (b *bankFleet) close() {
	for _, n := range b.all {
		n.Kill()
	}
	for _, n := range b.all {
		<-n.Ended()
	}
}

func secretOf(n *nodetest.Node) string { return events.Digest(string(n.Self)) }

func (b *bankFleet) boot(id string) {
	n := nodetest.Start(b.t.Context(), b.Fleet, id, func(n *nodetest.Node, g *node.Given) {
		g.WitnessDigest = events.WitnessDigest(secretOf(n))
		g.Runner = func(company.Role) runner.Runner { return clerk{b, n} }

		object := json.RawMessage(`{"type":"object"}`)
		g.Tools = []tool.Tool{
			tool.OfServer(tool.Tool{Name: "bank__pay", Args: object, Hints: json.RawMessage(`{}`), Outside: true, Timeout: bankTimeout}, clerk{b, n}.pay),
			tool.OfServer(tool.Tool{Name: "bank__paid", Args: object, Hints: json.RawMessage(`{"readOnlyHint":true}`), Timeout: bankTimeout}, b.paid),
		}
	})
	b.nodes[id] = n
	b.all = append(b.all, n)
}

// kill may be called from any goroutine.
func (b *bankFleet) kill(n *nodetest.Node) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.dead[n] {
		b.dead[n] = true
		b.dying = append(b.dying, n)
		b.crashes = append(b.crashes, time.Now())
		n.Kill()
	}
}

func (b *bankFleet) alive(n *nodetest.Node) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return !b.dead[n]
}

// holder returns nil while no node has the seat.
func (b *bankFleet) holder() *nodetest.Node {
	for _, n := range b.nodes {
		if b.alive(n) && len(n.Held()) > 0 {
			return n
		}
	}

	return nil
}

// pass lets time pass, in which witnesses speak and supervisors restart their nodes.
func (b *bankFleet) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		b.Advance(50 * time.Millisecond)
		synctest.Wait()

		b.mu.Lock()
		dying := b.dying
		b.dying = nil
		b.mu.Unlock()
		for _, n := range dying {
			b.back[n.ID] = time.Now().Add(restartAfter)
			b.reveal(n)
		}

		for id, at := range b.back {
			if !time.Now().Before(at) {
				delete(b.back, id)
				b.boot(id)
			}
		}
	}
}

func (b *bankFleet) reveal(ended *nodetest.Node) {
	for _, n := range b.nodes {
		if up := n.Up(); up != nil && b.alive(n) {
			go up.Host().Ended(b.t.Context(), secretOf(ended))
		}
	}
}

func (b *bankFleet) write(conversation, id string) {
	m := events.Mail{Handle: "clerk", Mailbox: events.Inbox, ID: id, Type: events.ExternalNotification, Time: time.Now(), Conversation: conversation}
	m.Data = json.RawMessage(`{}`)
	if _, err := b.Op.Send(b.t.Context(), m); err != nil {
		b.t.Fatal(err)
	}
}

// await returns how long it takes until the mail is done.
func (b *bankFleet) await(id string) time.Duration {
	b.t.Helper()
	for began := time.Now(); time.Since(began) < time.Hour; b.pass(time.Millisecond) {
		if c, done, _ := b.Op.Completed(b.t.Context(), "clerk", id); done {
			if c.Outcome != events.OutcomeDone || c.Next != "" {
				b.t.Errorf("%s is %s: %s %s", id, c.Outcome, c.Why, c.Reply)
			}
			return time.Since(began)
		}
	}
	b.t.Fatalf("%s is not done within an hour", id)

	return 0
}

func (b *bankFleet) paid(_ context.Context, invoice json.RawMessage) (json.RawMessage, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return json.Marshal(slices.ContainsFunc(b.payments[string(invoice)], func(done time.Time) bool { return !done.After(time.Now()) }))
}

// A clerk is careful, but cannot see a payment that is under way. For the mail "pay-N…" it looks whether the bank has paid invoice N,
// and otherwise confirms that it is to be paid. For "poison…" it kills its node. Each turn begins with 200 ms of thought.
type clerk struct {
	*bankFleet
	node *nodetest.Node
}

const clerkThinks = 200 * time.Millisecond

func (c clerk) Traits() runner.Traits { return runner.Traits{Resumes: c.resumes} }

func (c clerk) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	if err := pass(ctx, clerkThinks); err != nil {
		return runner.Reply{}, err
	}

	if slices.ContainsFunc(req.Before, func(p tool.Past) bool { return strings.Contains(p.Why, "under way until") }) {
		c.mu.Lock()
		c.told++
		c.mu.Unlock()
		if drawFor(c.seed, "leaves", req.WorkKey).IntN(2) == 0 { // the customer will ask again
			return runner.InWords("It may be on its way."), nil
		}
	}

	for _, e := range req.Events {
		if strings.HasPrefix(e.ID, "poison") {
			c.kill(c.node)
			return runner.Reply{}, errNobody
		}
		if rest, is := strings.CutPrefix(e.ID, "pay-"); is {
			invoice, _, _ := strings.Cut(rest, "-")
			if err := c.settle(ctx, calls, fmt.Appendf(nil, `{"invoice":%q}`, invoice)); err != nil {
				return runner.Reply{}, err
			}
		}
	}

	return runner.InWords("Done."), nil
}

func (c clerk) settle(ctx context.Context, calls runner.Calls, invoice json.RawMessage) error {
	paid, err := calls.Call(ctx, "1", "bank__paid", invoice)
	if err == nil && string(paid) == "false" {
		_, err = calls.Call(tool.Confirmed(ctx), "2", "bank__pay", invoice)
	}
	if err != nil && !errors.Is(err, runner.ErrFenced) && c.alive(c.node) {
		c.t.Errorf("the agent has to deal with this: %v", err)
	}

	return err
}

func (c clerk) pay(ctx context.Context, invoice json.RawMessage) (json.RawMessage, error) {
	if !c.alive(c.node) {
		return nil, errNobody
	}

	takes := time.Duration(1+drawFor(c.seed, "bank", string(invoice)).IntN(90)) * time.Second
	c.mu.Lock()
	c.payments[string(invoice)] = append(c.payments[string(invoice)], time.Now().Add(takes))
	c.mu.Unlock()
	if err := pass(ctx, takes); err != nil {
		return nil, &tool.UnheardError{Err: err}
	}

	return json.RawMessage(`"paid"`), nil
}

func TestATurnGoesOnAtOnceAfterItsFirstCrash(t *testing.T) {
	atBank(t, 1, func(t *testing.T, b *bankFleet) {
		b.write("ann", "hello")
		b.pass(clerkThinks / 2)
		b.kill(b.holder())
		if took := b.await("hello"); took > clerkThinks+200*time.Millisecond {
			t.Errorf("it was done %v after the kill", took)
		}
	})
}

func TestACallUnderWayHoldsUpNoOtherConversation(t *testing.T) {
	atBank(t, 1, func(t *testing.T, b *bankFleet) {
		b.write("ann", "pay-1")
		b.pass(2 * clerkThinks)
		b.kill(b.holder())
		b.write("ann", "pay-1-again")
		b.write("bob", "hello")
		if took := b.await("hello"); took > time.Second || b.told != 1 {
			t.Errorf("it was done %v after the kill, and %d attempts have heard of the call", took, b.told)
		}
	})
}

// TestSeedsPayNoInvoiceTwice: nodes are killed during payments, and customers ask again in the same conversation.
func TestSeedsPayNoInvoiceTwice(t *testing.T) {
	for n := *seed; n < *seed+uint64(*seeds); n++ {
		atBank(t, n, func(t *testing.T, b *bankFleet) {
			draw := drawFor(n, "payments")
			var sent []string
			for invoice := range 4 {
				conversation := fmt.Sprint("c", draw.IntN(3))
				for again := range 3 {
					sent = append(sent, fmt.Sprint("pay-", invoice, "-", again))
					b.write(conversation, sent[len(sent)-1])
					b.pass(time.Duration(draw.IntN(1500)) * time.Millisecond)
					if holder := b.holder(); holder != nil && draw.IntN(2) == 0 {
						b.kill(holder)
					}
					b.pass(time.Duration(draw.IntN(20)) * time.Second)
				}
			}

			for _, id := range sent {
				b.await(id)
			}
			b.mu.Lock()
			defer b.mu.Unlock()
			for invoice, payments := range b.payments {
				if len(payments) > 1 {
					t.Errorf("%s was paid at %v", invoice, payments)
				}
			}
			if b.told == 0 && n <= 2 {
				t.Error("this seed proves little: no call was under way at a takeover")
			}
		})
	}
}

// crashesAfterTheFirst returns when each further node was lost.
func (b *bankFleet) crashesAfterTheFirst() (after []time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, at := range b.crashes[1:] {
		after = append(after, at.Sub(b.crashes[0]).Round(5*time.Second))
	}

	return after
}

func TestMailThatEndsItsNodesWaitsAfterTwo(t *testing.T) {
	atBank(t, 1, func(t *testing.T, b *bankFleet) {
		b.write("eve", "poison")
		b.pass(5 * time.Second)
		b.write("eve", "later")
		for i := range 12 {
			b.write("ann", fmt.Sprint("hello", i))
			if took := b.await(fmt.Sprint("hello", i)); took > time.Second {
				t.Errorf("other mail took %v", took)
			}
			b.pass(9 * time.Second)
		}
		if got, want := b.crashesAfterTheFirst(), []time.Duration{0, defaultTTL, 2 * defaultTTL}; !slices.Equal(got, want) {
			t.Errorf("nodes were lost after %v, want %v", got, want)
		}
		if _, done, _ := b.Op.Completed(t.Context(), "clerk", "later"); done {
			t.Error("later mail of its conversation has overtaken it")
		}
	})
}

func TestAFloodOfSuchMailEndsAtMostTwoNodesInEachLeaseTTL(t *testing.T) {
	atBank(t, 1, func(t *testing.T, b *bankFleet) {
		for i := range 12 {
			b.write(fmt.Sprint("eve", i), fmt.Sprint("poison", i))
			b.pass(5 * time.Second)
		}
		b.pass(2 * defaultTTL)

		// Two crashes raise the suspicion, and a third shows that there is more such mail.
		got := b.crashesAfterTheFirst()
		for i := 2; i < len(got); i++ {
			if got[i]-got[i-2] < defaultTTL-5*time.Second {
				t.Fatalf("nodes were lost after %v", got)
			}
		}
	})
}
