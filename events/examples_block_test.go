package events_test

import "github.com/seat-tenure/tenure/events"

func addBlocks(all map[string]example) {
	digest := events.RowKey("keyed")
	add(all, example{events.SenderBlocked{Digest: digest, By: "ada"}, events.SenderBlocked{Digest: digest, By: "a"}})
	add(all, example{events.SenderUnblocked{Digest: digest, By: "ada"}, events.SenderUnblocked{Digest: digest, By: "a"}})
}
