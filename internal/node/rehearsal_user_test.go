package node_test

import (
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

func TestARehearsedUserIsAVerifiedUserOfTheWebChat(t *testing.T) {
	inPosterShop(t, llm.ChatCompletions, "[]", func(s *posterShop) {
		s.revise("approve: [shop__refund]", `rules: [{tool: shop__refund, when: "requester.user != 'u53' || requester.issuer != 'web:support'", then: deny}]`)
		s.will(refundA17)
		s.graphql(`mutation {rehearseUserMessage(handle: "support", user: "u53", text: "Refund it", id: "x") {approximate after {calls {fate}}}}`,
			`"approximate":\[\].*NO_RESULT`)
	})
}

func TestARehearsalSaysInWordsWhatWasApproved(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, _ []plannedTurn) {
		s.will("It is refunded.", "It is refunded.")
		s.settle("approveJob(id: %q)")
		resumed := s.plan("last: 1")[0]
		s.graphql(fmt.Sprintf(`mutation {rehearseTurn(handle: "support", eventId: %q, id: "x") {message}}`, resumed.EventID),
			`"\(The call of shop__refund was approved by \S+, and made\)"`)
	})
}
