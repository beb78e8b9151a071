package node_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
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

		operate := func(op operation.Operation) {
			if _, err := d.node.Operator().Operate(t.Context(), operation.Act{Actor: "ops", Reason: "test"}, op); err != nil {
				t.Fatal(err)
			}
			d.Advance(time.Second)
		}
		operate(operation.PauseSeat{Handle: "support"})
		operate(operation.ReplayParked{Handle: "support"})
		d.api(get, "", `404`) // the work goes on
		answer(events.A2AMessage)
		operate(operation.ResumeSeat{Handle: "support"})
		d.api(get, "", `200 .*re: yes`)
	})
}

func TestFollowEndsAtParkedFirstMail(t *testing.T) {
	atFrontDesk(t, "", func(_ *testing.T, d *frontDesk) {
		const post, get = "POST /seats/support/mail?wait=50s&follow=true", "GET /seats/support/completions/m"
		const failed = `200 .*"node":"n1".*"outcome":"failed".*the mail was parked: over_budget`
		d.api(post, `{"text":"overspend"}`, failed, "Idempotency-Key", "m")
		d.api(get+"?follow=true", "", failed)
		d.api(get, "", `404`)

		d.graphql("mutation {"+pauseSupport+" {__typename}}", "Accepted")
		d.Advance(time.Second)
		d.api(post, `{"text":"overspend"}`, `202 .*"completion":null`, "Idempotency-Key", "m") // the parked copy does not decide
	})
}

func TestFollowEndsAtAStuckJob(t *testing.T) {
	atFrontDesk(t, "", func(_ *testing.T, d *frontDesk) {
		const get = "GET /seats/support/completions/q?follow=true&wait=50s"
		d.api("POST /seats/support/mail?wait=5s&follow=true", `{"text":"ask ada"}`, `202`, "Idempotency-Key", "q")
		d.decide(`answerJob(id: %q, text: "overspend")`)
		id := d.api(get, "", `200 .*"outcome":"failed".*tenure job retry (job-\w+)`)[1]
		d.graphql(`{lastCompletion(handle: "support", eventId: "q") {why}}`, "is stuck")
		d.failOver()
		d.graphql(`mutation {retryJob(id: "`+id+`") {... on Refused {message}}}`, `:{}`)
		d.api(get, "", `200 .*re: overspend`)
	})
}
