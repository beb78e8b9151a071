package process_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

func TestFollowEndsAtParkedMail(t *testing.T) {
	atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
		const get, failed = "GET /seats/support/completions/q?follow=true", `200 .*"outcome":"failed".*was parked: .*runs no turn`
		d.Op.Pause(t.Context(), "store", false, "a break", "ops")
		d.Advance(time.Second)
		d.api("POST /seats/support/mail?wait=5s&follow=true", `{"text":"ask store"}`, `202`, "Idempotency-Key", "q")
		asked, _, _ := d.Op.Completed(t.Context(), "support", "q")
		answer := func(mailType string) {
			d.Op.Send(t.Context(), events.Mail{Handle: "support", Mailbox: events.Inbox, ID: asked.Next, Type: mailType, Data: []byte(`{"reply":"yes"}`)})
		}
		time.AfterFunc(3*time.Second, func() { answer("parked_at_once") })
		d.api(get+"&wait=10s", "", failed)
		d.api(get, "", failed)
		d.graphql(`{lastCompletion(handle: "support", eventId: "q") {why}}`, "was parked")

		operate := func(op graph.Operation) {
			if _, err := d.node.Operator().Operate(t.Context(), graph.Act{Actor: "ops", Reason: "test"}, op); err != nil {
				t.Fatal(err)
			}
			d.Advance(time.Second)
		}
		operate(graph.PauseSeat{Handle: "support"})
		operate(graph.ReplayParked{Handle: "support"})
		d.api(get, "", `404`) // the work goes on
		answer(events.A2AMessage)
		operate(graph.ResumeSeat{Handle: "support"})
		d.api(get, "", `200 .*re: yes`)
	})
}
