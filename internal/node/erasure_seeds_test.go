package node_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// Two erasures run at once, while nodes die or are cut off, and writes are lost or land late.
func TestErasuresUnderFaults(t *testing.T) {
	t.Parallel()
	seeds := uint64(3)
	if fleettest.Full {
		seeds = 12
	}
	for seed := range seeds {
		inBubble(t, fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 50))
			s := newSagaShop(t, 4, []string{"seat", "sender", "conversation"}[seed%3])
			s.spread("zelda", "boris", "yvonne")
			his := s.holding("boris")
			for _, n := range s.nodes {
				n.twin.Conn.Faults.Delay(time.Duration(1+rng.IntN(40)) * time.Millisecond)
			}
			for node, who := range map[string]string{"a": "zelda", "b": "yvonne"} {
				go s.graphqlOn(s.nodes[node], `mutation { erase(sender: "`+who+`@c.example", `+sagaReceipt+" }")
			}
			s.Until(func() bool { return s.count("erasure-requested") == 2 })
			for range 4 {
				s.Advance(time.Duration(rng.IntN(4000)) * time.Millisecond)
				s.strike(rng, []string{"a", "b"}[rng.IntN(2)])
			}
			s.Until(func() bool {
				return s.count("erasure-completed") >= 2 && s.nodes["a"].held() == 1 && s.nodes["b"].held() == 2
			})
			s.Advance(time.Minute)
			if n := s.count("erasure-completed"); n != 2 {
				t.Errorf("two erasures have ended %d times", n)
			}
			s.expectGone("a", "zelda")
			s.expectGone("b", "yvonne")
			s.expectKept(his, "boris", ".call.", ".job.")
			s.expectLegal()
		})
	}
}

func (s *sagaShop) strike(rng *rand.Rand, id string) {
	faults := s.nodes[id].twin.Conn.Faults
	switch rng.IntN(5) {
	case 0:
		s.nodes[id].twin.Kill()
		s.Advance(2 * s.TTL)
		s.start(id, s.doc)
	case 1:
		faults.CutOff(true)
		s.Advance(time.Duration(rng.Int64N(int64(3 * s.TTL))))
		faults.CutOff(false)
	case 2:
		faults.DropAnswer(events.StreamFleet, s.Subjects.Erasure("*"), 2)
	case 3:
		faults.LandLate(events.StreamFleet, s.Subjects.Erasure("*"), 1, 3*time.Second)
	default:
		faults.DropWrite(events.StreamWork, ">", 3)
	}
}

func (s *sagaShop) expectLegal() {
	s.t.Helper()
	report, err := audit.Check(strings.NewReader(strings.TrimPrefix(s.export("a"), "200 ") + "\n"))
	if err != nil {
		s.t.Errorf("audit: %v", err)
	}

	if len(report.Violations) > 0 {
		s.t.Errorf("VIOLATION: the audit says %+v", report.Violations)
	}
}

// Her reply waits for a channel that fails. It is never sent.
func TestErasureCancelsAReply(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "sender")
		applied := s.mutate("a", fmt.Sprintf(`applyCompany(document: %q, reason: "chat") { problems { message } }`,
			strings.Replace(s.doc, "supervisor: ada,", `supervisor: ada, budget: {turns: {day: 9}}, web: {origins: ["https://shop.example"]},`, 1)))
		s.Advance(5 * time.Second)
		s.nodes["b"].twin.Conn.Faults.Refuse(streams.Chats, ">", 3, errors.New("the disk is full"))
		const visitor = "web:support:user:zelda"
		s.write("zelda", "support", "chat", "hello", func(m *events.Mail) { m.Sender, m.Baggage.ReplyTo = visitor, visitor })
		if s.count("reply-attempted") == 0 || s.count("reply-posted") > 0 {
			t.Fatalf("no reply waits: %s", applied)
		}
		s.mutate("a", `erase(sender: "`+visitor+`", `+sagaReceipt)
		if got := s.graphql("b", `{ seat(handle: "support") { load { channelError } } }`); !strings.Contains(got, `"channelError":null`) {
			t.Errorf("the post is still retried: %s", got)
		}
		s.Advance(2 * time.Minute)
		s.expectGone("a", "zelda")
	})
}

// The driver is cut off before its last event, and comes back after another node has written that.
func TestSupersededDriverWritesNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "sender")
		s.write("zelda", "support", "hello", "hello")
		cut := s.nodes["a"].twin.Conn.Faults
		s.onStep(func(n int64) {
			if n == 3 {
				cut.CutOff(true)
			}
		})
		s.graphql("a", `mutation { erase(sender: "email:zelda@c.example", `+sagaReceipt+" }")
		s.Until(s.erased)
		cut.CutOff(false)
		s.mutate("b", `erase(sender: "email:nobody@c.example", `+sagaReceipt)
		s.Advance(5 * time.Minute)
		if n := s.count("erasure-completed"); n != 2 {
			t.Errorf("two erasures have ended %d times", n)
		}
	})
}

// The driver dies after it has removed her last message. No completion is left to find, and the holder still has her rows.
func TestErasureOfAnOldCustomerSurvivesAKill(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "sender")
		s.write("zelda", "support", "hello", "hello")
		s.Conn.Stream(events.StreamWork).Purge(t.Context(), s.Subjects.Completions(), 1<<30)
		s.onStep(func(int64) {
			if len(s.holding("zelda")) == 0 {
				s.nodes["a"].twin.Kill()
			}
		})
		s.graphql("a", `mutation { erase(sender: "email:zelda@c.example", `+sagaReceipt+" }")
		s.Until(s.erased)
		if got := s.graphql("b", `{ recall(handle: "support", query: "hello") { hits { row { text } } } }`); !strings.Contains(got, `"hits":[]`) {
			t.Errorf("the holder recalls %s", got)
		}
	})
}
