package events_test

import "github.com/seat-tenure/tenure/events"

func addRemovals(all map[string]example) {
	add(all, example{events.NodeRemoved{Node: "node-b", By: "ada", Reason: "decommissioned"}, events.NodeRemoved{Node: "b", By: "a", Reason: "r"}})
}
