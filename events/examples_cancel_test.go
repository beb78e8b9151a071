package events_test

import "github.com/seat-tenure/tenure/events"

func addCancellations(all map[string]example) {
	chain := events.ChainToken("chain")
	add(all, example{events.ChainCancelled{Chain: chain, By: "ada", Reason: "the customer has left"}, events.ChainCancelled{Chain: chain, By: "a", Reason: "r"}})
}
