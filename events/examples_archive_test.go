package events_test

import (
	"encoding/json"

	"github.com/seat-tenure/tenure/events"
)

func addArchive(all map[string]example) {
	const chapter = "20260101T120000Z-1a2b3c4d"

	call := events.CallRef{Handle: "dev", Epoch: 7, Owner: alpha, Run: "r-1-approved", Number: 1}
	approval := events.Approval{Job: "job-" + events.RowKey("refund"), By: "maria", At: minMeta.Time, Revision: 2, Access: "decide", Changed: true}
	add(all, example{
		events.CallAttested{
			CallRef: call, WorkKey: events.Digest("work"), Tool: "shop__refund", Revision: 3, Approval: approval,
			Arguments: json.RawMessage(`{"eur":900,"order":"A-17"}`),
		},
		events.CallAttested{CallRef: call, Tool: "send", Revision: 1},
	})
	add(all, example{
		events.CallConcluded{CallRef: call, Outcome: events.CallMade},
		events.CallConcluded{CallRef: call, Outcome: events.CallRefused},
	})
	add(all, example{
		events.ArchiveSealed{Chapter: chapter, Number: 12, Head: events.Digest("note"), Through: 4711, Time: minMeta.Time},
		events.ArchiveSealed{Chapter: chapter},
	})
}
