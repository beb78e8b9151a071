package events_test

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

func addNotices(all map[string]example) {
	at := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	add(all, example{
		events.NoticesRecorded{Handle: "ada", Notices: []events.Notice{{
			ID: "9f86d081884c7d659a2feaa0", From: "dev-2", Via: "email", At: at, Again: true, Done: true, Message: "slack:D1:1.2",
			Jobs: []events.NoticeJob{{
				Seat: "dev-2", Job: "job-60303ae22b998861", Launch: 2, Reminder: true, Over: at.Add(time.Hour),
				Links: []events.NoticeLink{{Name: "fd61a03af4f77d87", Proof: "a4e624d686e03ed2767c0abd85c14426", Revoked: true}},
			}},
		}}},
		events.NoticesRecorded{Handle: "a", Notices: []events.Notice{{ID: "0", From: "b", Via: "slack", At: at, Jobs: []events.NoticeJob{{Seat: "b", Job: "job-0"}}}}},
	})
}
