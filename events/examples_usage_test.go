package events_test

import "github.com/seat-tenure/tenure/events"

func usageExamples() []example {
	used := events.Usage{Input: 900, Cached: 400, Output: 80, MicroUSD: 1880, Unpriced: 20, Turns: 1, Unreported: 1}
	return []example{
		{events.UsageCharged{Handle: "dev-2", Attempt: "attempt-1", Number: 3, WorkKey: events.Digest("work"), Total: used, Session: events.Digest("session"), SessionTotal: used},
			events.UsageCharged{Handle: "a", Attempt: "1", Number: 1}},
		{events.ChargesGrouped{Handle: "dev-2", Charges: []events.UsageCharged{
			{Attempt: "attempt-1", Number: 3, WorkKey: events.Digest("work"), Party: "user:kim", Total: used, Session: events.Digest("session"), SessionTotal: used},
			{Attempt: "attempt-2", Number: 1},
		}}, events.ChargesGrouped{Handle: "a", Charges: []events.UsageCharged{{Attempt: "1", Number: 1}}}},
		{events.ChainExtended{Handle: "dev-2", Chain: "chain-1", Mail: "mail/17", To: "cto", Limit: 200},
			events.ChainExtended{Handle: "a", Chain: "c", Mail: "m", To: "b", Limit: 1}},
	}
}
