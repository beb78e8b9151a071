package events_test

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

func estateExamples() []example {
	at, created := time.Date(2026, 3, 1, 9, 0, 0, 0, time.UTC), "2026-03-01T08:00:00Z"
	all := []example{
		{events.RecordEmbedded{Kind: events.EstatePage, ID: "docs/plan.md", Digest: events.Digest("plan"), Model: "small", Width: 2, Values: []byte{127, 3}},
			events.RecordEmbedded{Kind: events.EstateTask, ID: "t", Digest: "d", Width: 1, Values: []byte{1}}},
		{events.EstateAnchored{Generation: 2, CreatedAt: created, MarkerSeq: 9, MarkerID: "m", Head: 8, From: "alpha", Open: true, Count: 5, Floor: 7, HeldBy: "node", Node: "beta", Since: at},
			events.EstateAnchored{Generation: 1, CreatedAt: created}},
		{events.ObjectsCollected{Pass: 24, Deleted: 2, Missing: 1}, events.ObjectsCollected{Pass: 1}},
	}
	for kind, id := range map[string]string{events.EstateTask: "t-0123456789abcdef", events.EstatePage: "docs/plan.md", events.EstateFile: "logo.png", events.EstateNode: "alpha"} {
		all = append(all, example{
			events.EstateRecord{
				Kind: kind, ID: id, Generation: 2, Version: 3, By: "seat:dev-2", At: at, Deleted: true, CreateOp: "op-1", Ops: []string{"op-2"},
				Text: "Ship it.", Object: "object-1", Size: 4, SHA256: events.Digest("logo"), Evicted: true,
				Task: events.TaskFields{
					Title: "Release", State: "doing", Owner: "dev-2", Priority: 1, Labels: []string{"ops"}, Needs: []string{"t-fedcba9876543210"},
					Notes: []events.TaskNote{{By: "person:ada", At: at, Text: "Today."}}, Order: 7, ClaimOp: "op-2", Assigned: 1, Told: 1, Reminded: 2,
				},
			},
			events.EstateRecord{Kind: kind, ID: id, Generation: 1, Version: 1},
		})
	}
	return all
}
