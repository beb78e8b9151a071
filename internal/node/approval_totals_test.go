package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// The total has the calls of all customers, and the list only those of this conversation and tool. The model gets neither.
func TestAnApproverSeesTheTotalAndTheEarlierCalls(t *testing.T) {
	inPosterShop(t, llm.ChatCompletions, "[]", func(s *posterShop) {
		s.revise("approve: [shop__refund]", "rules: [{tool: shop__refund, total: {of: args.eur, per: seat, day: 40}, then: require_approval}]")
		lee := s.newVisitor()
		s.will(`shop__refund {"eur":15.125,"order":"L-1"}`, "Done.")
		s.chat(lee, "Refund mine")

		kim := s.newVisitor()
		s.will(lookUpA17, `shop__refund {"eur":14,"order":"K-1"}`, "Done.", `shop__refund {"eur":13,"order":"K-2"}`, "Done too.")
		s.chat(kim, "Refund the first")
		s.chat(kim, "And the second")
		s.Advance(5 * time.Second)

		got := s.graphql(`{jobs(states: [WAITING]) {edges {node {background {totals {text} earlierCalls {arguments outcome}}}}}}`, `"background":(.*)`)[1]
		const want = `{"totals":[{"text":"29.125 of 40 used today by the seat; this call adds 13 (args.eur). Above the limit, rules[0] asks for approval."}],` +
			`"earlierCalls":[{"arguments":"{\"eur\":14,\"order\":\"K-1\"}","outcome":"made"}]}`
		if !strings.HasPrefix(got, want) {
			s.t.Errorf("got %s, want %s", got, want)
		}

		s.settle("approveJob(id: %q)")
		if read := s.read(); strings.Contains(read, ".125") {
			s.t.Errorf("the model has read another customer's amount:\n%s", read)
		}
	})
}
