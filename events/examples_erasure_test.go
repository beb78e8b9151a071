package events_test

import "github.com/seat-tenure/tenure/events"

func addErasure(all map[string]example) {
	const id = "era-5f1c0a9b3d7e2c48"
	add(all, example{
		events.ErasureRequested{ID: id, Kind: events.EraseSender, Subject: events.RowKey("keyed"), By: "ada", Reason: "asked by letter"},
		events.ErasureRequested{ID: "0", Kind: events.EraseConversation, Subject: "0", By: "a", Reason: "r"},
	})
	add(all, example{
		events.ErasureFound{
			ID: id, Chains: []string{events.ChainToken("c")}, Mail: []string{events.MailToken("support", "m1")}, Work: []string{events.RowKey("support/w")},
			WorkUpTo: 41, Waiting: []uint64{7}, Parked: []uint64{3}, Seats: []string{"support"}, Counts: map[string]int{"memory": 5},
		},
		events.ErasureFound{ID: "0"},
	})
	add(all, example{
		events.ErasureCompleted{ID: id, Shared: []string{"support/" + string(events.NewRowID(events.KindSkill, "refund"))}},
		events.ErasureCompleted{ID: "0"},
	})
}
