package node_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

// rehearseIntoARateLimit begins a rehearsal that then waits for 20 seconds, and returns the mutation that asks about it.
func (s *posterShop) rehearseIntoARateLimit(turn plannedTurn) string {
	mutation := fmt.Sprintf(`mutation { rehearseTurn(handle: "support", eventId: %q, id: "x") { state } }`, turn.EventID)
	s.next = []modeltest.Answer{{Fault: modeltest.RateLimit}}
	s.graphql(mutation, "RUNNING")
	return mutation
}

func TestCustomersDoNotWaitForARehearsalsRateLimit(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, turns []plannedTurn) {
		s.rehearseIntoARateLimit(turns[0])
		lee := s.newVisitor()
		s.will("Hello Lee.")
		asked := len(s.requests())
		s.chat(lee, "Hello")
		if n := len(s.requests()) - asked; n != 1 {
			s.t.Errorf("the model was asked %d times for the customer", n)
		}
	})
}

func TestARehearsalEndsWithItsSeatsTenure(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, turns []plannedTurn) {
		mutation := s.rehearseIntoARateLimit(turns[0])
		asked := len(s.requests())
		s.graphql(`mutation { cordonNode(id: "n1", reason: "r") { __typename } }`, "Accepted")
		s.graphql(`mutation { releaseSeat(handle: "support", reason: "r") { __typename } }`, "Accepted")
		s.Advance(30 * time.Second)
		if n := len(s.requests()) - asked; n > 0 {
			s.t.Errorf("the model was asked %d more times", n)
		}
		s.api("POST /graphql", fmt.Sprintf(`{"query":%q}`, mutation), "200 .*NO_HOLDER", "Content-Type", "application/json")
	})
}
