package events_test

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

func jobExamples() []example {
	at, key, code := time.Date(2026, 3, 4, 5, 1, 2, 0, time.UTC), events.RowKey("job"), 3
	text := func(s string) events.JobData { return events.JobData{Bytes: []byte(s)} }
	full := events.JobRecorded{
		Handle: "dev-2", Key: key, Change: "c-2", Epoch: 7, Owner: "node-a:1f2e3d4c", Kind: events.JobSandbox, State: events.JobEnded,
		Outcome: events.JobFailed, End: events.JobBroke, Why: "out of memory", To: "ada", By: "ada", Created: at, Since: at.Add(time.Hour),
		Mail:         []events.JobMail{{EventIDs: []string{"e1"}, Attempts: 1, Completed: true}},
		Conversation: "t-1", Sender: "chat:U17", SenderName: "Ines", Baggage: events.Baggage{Scope: "conversation:t-1", Chain: "c", Hops: 2},
		Questions: events.Questions{Asked: 1, Owed: []events.OpenQuestion{{ID: "q1", From: "ops"}}},
		Context:   events.JobData{Parts: []string{events.Digest("{}")}}, Previous: "job-" + events.RowKey("previous"),
		Exchanges: []events.JobExchange{{Launch: 1, Question: text("Which branch?"), Answer: text("main")}}, AnswerAfter: 40,
		Spec: &events.SandboxSpec{Command: []string{"make"}, Timeout: 60_000, Keep: 60_000, LostAfter: 60_000}, Brief: text("Build it."),
		Sandbox: events.JobLaunch{Node: "node-a", Launch: 2}, Stop: []events.JobLaunch{{ID: "sb-1", Node: "node-a", Launch: 2}},
		Result: text("no"), Log: text("killed"), ExitCode: &code, Tool: "shop__order", Args: text("{}"), Approved: true, Spent: true,
		Round: 2, Claim: 44, Attempts: 1, Retried: true, Failure: "exit status 1", Reply: text("null"),
		Next: "job-" + events.RowKey("next"), Awaits: "a1", Post: "job-" + key + ".finished", Closed: true,
	}
	return []example{
		{events.TotalCounted{Handle: "dev-2", Key: key, Sum: 40_000_000, Until: at}, events.TotalCounted{Handle: "a", Key: key, Until: at}},
		{full, events.JobRecorded{Handle: "a", Key: key, Change: "c", Epoch: 1, Owner: "n:00000000", Kind: events.JobApproval, State: events.JobWaiting, Created: at, Since: at}},
		{events.JobPartStored{Handle: "dev-2", Key: key, Data: []byte("{}")}, events.JobPartStored{Handle: "a", Key: key}},
	}
}
