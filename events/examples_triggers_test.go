package events_test

import "github.com/seat-tenure/tenure/events"

// addTriggers adds the events of schedules and chat replies.
func addTriggers(all map[string]example) {
	at := minMeta.Time
	full := events.ReplyBody{Handle: "dev-2", Key: "2", EventID: "slack:C01:1772600767.000200", Kind: "apology", To: "slack:C01:1772600767.000100"}
	bare := events.ReplyBody{Handle: "a", Key: "1", EventID: "e", To: "slack:C01"}
	add(all, example{
		events.ScheduleFired{Handle: "dev-2", Name: "digest", Due: at, Outcome: events.FireSkippedBusy, Missed: 3, MailSeq: 91},
		events.ScheduleFired{Handle: "a", Name: "s", Due: at, Outcome: events.FireSkippedPaused},
	})
	add(all, example{events.ReplyAttempted{ReplyBody: full, Since: at}, events.ReplyAttempted{ReplyBody: bare, Since: at}})
	add(all, example{events.ReplyPosted{ReplyBody: full, Message: "1772600768.000100", Why: "is_archived"}, events.ReplyPosted{ReplyBody: bare}})
}
