package node_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// One turn writes to two customers, so their conversations are in one chain.
func TestErasingAConversationSparesOthersOfItsChain(t *testing.T) {
	t.Parallel()
	for _, verb := range []string{"greet", "refund", "hang", "ask night"} {
		inBubble(t, verb, func(t *testing.T) {
			s := newSagaShop(t, 4, "conversation")
			s.write("boris", "billing", "campaign", "each "+verb+":zelda")
			s.write("zelda", "support", "news", "tell night pears")
			his, hanging := s.holding("to-boris"), s.hanging.Load()
			if len(his) == 0 || len(s.holding("Heard: "+verb+" to-zelda")) == 0 {
				t.Fatal("the campaign has not reached both")
			}
			s.mutate("a", `erase(conversation: "zelda-news", `+sagaReceipt)
			s.Until(s.erased)
			s.expectKept(his, "to-boris")
			if left := slices.Concat(s.holding("Heard: "+verb+" to-zelda"), s.holding("pears")); len(left) > 0 {
				t.Errorf("left: %q", left)
			}
			if n := s.hanging.Load(); n != hanging/2 {
				t.Errorf("%d of %d turns still run", n, hanging)
			}
			s.expectLegal()
		})
	}
}

// A job cannot end while its sandbox's node is down. Her other data does not wait for that.
func TestErasureRemovesTheRestWhileASeatIsStuck(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 4, "sender")
		s.write("zelda", "support", "tell", "tell billing about")
		s.write("zelda", "support", "refund", "refund")
		s.stuck.Store(true)
		s.graphql("a", `mutation { erase(sender: "email:zelda@c.example", `+sagaReceipt+" }")
		s.Advance(time.Minute)
		left := s.holding("zelda")
		ofJob := func(m string) bool { return strings.Contains(m, "job") }
		if s.erased() || !slices.ContainsFunc(left, ofJob) {
			t.Fatalf("the job has gone before its end; left: %q", left)
		}
		left = slices.DeleteFunc(left, func(m string) bool { return ofJob(m) || strings.Contains(m, ".agent.support.") })
		if len(left) > 0 {
			t.Errorf("left beside the job: %q", left)
		}
		s.stuck.Store(false)
		s.Until(s.erased)
		s.expectGone("b", "zelda")
		s.expectLegal()
	})
}
