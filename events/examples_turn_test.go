package events_test

import (
	"encoding/json"
	"time"

	"github.com/seat-tenure/tenure/events"
)

func turnExamples() []example {
	at, work := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), events.Digest("work")
	thread, token := events.TurnToken("order-7"), events.TurnToken(work)
	whole := events.TurnAttempt{
		Run: "run-1", Attempt: 2, Epoch: 7, Owner: "a:0000abcd", Began: at, WorkKey: work, EventIDs: []string{"mail/17"},
		Conversation: "order-7", Sender: "chat:ada", Scope: "sender:chat:ada",
	}
	step := events.TurnStep{
		Number: 3, Kind: events.StepCall, At: at, Took: 12, Revision: 4, Model: "small", Text: "text", Tool: "shop__order",
		Input: json.RawMessage(`{"id":7}`), Output: json.RawMessage(`"sent"`), Error: "late", Outcome: "failed",
		Usage:    events.Usage{Input: 900, Cached: 400, Output: 80, MicroUSD: 1880, Unpriced: 20, Turns: 1, Unreported: 1},
		Approved: true, Cut: true, Redacted: true, Calls: 1, Message: json.RawMessage(`{"role":"assistant"}`), CallID: "c1",
		Refusal: "ON_RECORD", Local: true, Final: true, From: "run-0", Taken: 2,
	}
	return []example{
		{events.TurnRecorded{Handle: "dev-2", Thread: thread, Work: token, Part: events.PartFailed, TurnAttempt: whole, Steps: []events.TurnStep{step}},
			events.TurnRecorded{Handle: "a", Thread: thread, Work: token, Part: events.PartJoined, TurnAttempt: events.TurnAttempt{Run: "r", Epoch: 1, Owner: "a:0000abcd", WorkKey: "w"}}},
		{events.ExchangeKept{Handle: "dev-2", Thread: thread, Work: token, WorkKey: work, EventIDs: []string{"mail/17"}, Began: at, Knew: 9, Since: at, Messages: json.RawMessage(`[{"role":"user","content":"hi"}]`)},
			events.ExchangeKept{Handle: "a", Thread: thread, Work: token, WorkKey: "w", Messages: json.RawMessage(`[]`)}},
		{events.LaunchRecorded{
			Handle: "dev-2", Key: thread, Work: token, Launch: token, TurnAttempt: whole, Asker: "chat:ada",
			Copied: events.LaunchCopied{Bytes: 900, Number: 3, Whole: true}, Steps: []events.TurnStep{step},
		},
			events.LaunchRecorded{Handle: "a", Key: thread, Work: token, Launch: token, TurnAttempt: events.TurnAttempt{Run: "r", Epoch: 1, Owner: "a:0000abcd", WorkKey: "w"}}},
	}
}
