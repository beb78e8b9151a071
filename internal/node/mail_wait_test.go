package node_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
)

func mailWaitQuery(id string) string {
	return fmt.Sprintf(`{mailWait(handle: "support", eventId: %q, follow: true) {for until text detail}}`, id)
}

func (r *adapterRig) ask(who, query string) func(string) []string {
	body, _ := json.Marshal(map[string]string{"query": query})
	return r.begin(r.front, who, "POST /graphql", string(body))
}

// post sends the seat a text with an id, and the parameters in query.
func (r *adapterRig) post(who, id, text, query string) func(string) []string {
	return r.begin(r.front, who, "POST /seats/support/mail?"+query, fmt.Sprintf(`{"text":%q}`, text), "Idempotency-Key", id)
}

func TestEveryRouteSaysWhatMailWaitsFor(t *testing.T) {
	withAdapters(t, func(_ *testing.T, r *adapterRig) {
		r.ask("", `mutation {pauseSeat(handle: "support", reason: "a private reason") {__typename}}`)(`200 .*Accepted`)
		r.Advance(time.Second)
		const paused = `{"for":"pause","until":null,"text":"It waits because the seat is paused.","detail":null}`

		r.post("ann", "m", "One", "wait=1s")(`202 .*"completion":null,"waiting":` + paused)
		r.begin(r.front, "ann", "GET /seats/support/completions/m", "")(`404 .*which also says what it waits for`)
		r.begin(r.front, "ann", "GET /seats/support/completions/m?wait=1s", "")(`404 .*"waiting":` + paused)
		r.begin(r.front, "ann", "GET /seats/support/completions/m?stream=true&wait=30s", "")(
			`200 .*event: waiting\ndata: {"for":"queue"}.*event: completion\n.*"waiting":` + paused)
		r.call("ann", "get_result", `{"seat":"support","id":"m","wait_seconds":1}`)(`200 .*"waiting":{[^}]*"for":"pause"`)
		r.chat("ann", "Two")(`504 .*"waiting":` + paused)

		r.ask("ann", mailWaitQuery("m"))(`200 {"data":{"mailWait":` + paused)
		r.ask("ann", `mutation {sendMessage(handle: "support", type: "task_assigned", data: "x", wait: "PT1S") {waiting {for until text detail}}}`)(`200 .*"waiting":` + paused)
		r.ask("ray", mailWaitQuery("token:ann/m"))(`200 .*"detail":"paused by .*a private reason"`)

		// Another's mail looks like mail that was never sent.
		for _, id := range []string{"m", "token:ann/m", "never"} {
			r.ask("bob", mailWaitQuery(id))(`200 {"data":{"mailWait":null}}`)
		}
		r.ask("eve", mailWaitQuery("m"))(`200 .*FORBIDDEN`)
		r.ask("dee", mailWaitQuery("token:ann/m"))(`200 .*FORBIDDEN`)
	})
}

func TestMailWaitFollowsTheWork(t *testing.T) {
	withAdapters(t, func(_ *testing.T, r *adapterRig) {
		r.post("ann", "fails", "FAIL", "wait=50ms")(`202 .*"for":"retry","until":"20[^}]*"detail":null`)
		r.ask("ray", mailWaitQuery("token:ann/fails"))(`200 .*"for":"retry".*the agent fails`)
		r.post("ann", "asks", "SEND", "wait=1m&follow=true")(`202 .*"for":"person"[^}]*"detail":null`)
		r.ask("ann", mailWaitQuery("fails"))(`200 {"data":{"mailWait":null}}`)
		r.ask("ann", `{mailWait(handle: "support", eventId: "asks") {for}}`)(`200 {"data":{"mailWait":null}}`)

		r.post("ann", "runs", "HANG", "wait=1s&conversation=c")(`202 .*"for":"turn"`)
		r.post("ann", "next", "One", "wait=1s&conversation=c")(`202 .*"for":"conversation"`)
		r.post("bob", "other", "One", "wait=1s&conversation=c")(`202 .*"for":"queue"`)

		r.holder.twin.Kill()
		r.begin(r.front, "ann", "GET /seats/support/completions/runs?wait=1m", "")(`404 .*"for":"node"`)
	})
}

func TestMailWaitNamesAServiceThatIsDown(t *testing.T) {
	atServiceDesk(t, echoes, func(_ *testing.T, d *serviceDesk) {
		d.service.Status.Store(http.StatusBadGateway)
		d.write("m")
		d.Advance(time.Minute)
		d.graphql(mailWaitQuery("m"), `"for":"service","until":null.*502 Bad Gateway`)
	})
}

func TestMailWaitNamesACap(t *testing.T) {
	atServiceDesk(t, echoes, func(_ *testing.T, d *serviceDesk) {
		d.say("first")
		d.write("m")
		d.Advance(time.Minute)
		d.graphql(mailWaitQuery("m"), `"for":"cap","until":"20.*the budget of support is exhausted`)
	}, "concurrency: 20", "budget: {turns: {day: 1}}")
}

func TestMailWaitsForACallThatACrashHasLeftOpen(t *testing.T) {
	agent := func(t *servicetest.Turn) {
		if strings.Contains(t.Call("shop__refund", "{}"), `"suspended":true`) {
			echoes(t)
		}
	}

	atServiceDesk(t, agent, func(_ *testing.T, d *serviceDesk) {
		d.write("m")
		d.Until(func() bool { return d.paid.Load() == 1 })
		d.api("POST /seats/support/mail?conversation=m", `{"text":"next"}`, "202", "Idempotency-Key", "next")
		d.node.twin.Kill()
		d.start("b")
		d.Advance(3 * time.Second) // the former holder may still record the result

		d.graphql(mailWaitQuery("m"), `"for":"call","until":"20.*"It waits because an outside call.*"detail":"shop__refund"`)
		d.graphql(mailWaitQuery("next"), `"for":"call","until":"20.*"It waits behind an earlier mail`)
		d.graphql(`{explainTurn(handle: "support", eventId: "m") {turns {attempts {node calls {tool outcome}}}}}`,
			`"node":"a","calls":\[{"tool":"shop__refund","outcome":"unknown"}\]`)
		d.graphql(`{explainTurn(handle: "support", eventId: "next") {gaps}}`, `"explainTurn":null`)
	})
}

func TestOnlyItsSenderIsToldOfMailFarBackInTheInbox(t *testing.T) {
	withAdapters(t, func(_ *testing.T, r *adapterRig) {
		r.ask("", `mutation {pauseSeat(handle: "support", reason: "test") {__typename}}`)(`200 .*Accepted`)
		for i := range 101 {
			r.post("ann", fmt.Sprint("m", i), "One", "")(`202 `)
		}

		const paused = `.*"for":"pause"`
		r.post("bob", "last", "One", "wait=1s")(`202 ` + paused)
		r.chat("bob", "Two")(`504 ` + paused)
		r.call("bob", "send_message", `{"seat":"support","text":"One","wait_seconds":1}`)(`200 ` + paused)
		r.ask("bob", `mutation {sendMessage(handle: "support", type: "task_assigned", data: "x", wait: "PT1S") {waiting {for}}}`)(`200 ` + paused)

		r.ask("bob", mailWaitQuery("never"))(`200 .*"for":"unknown"`)
		r.begin(r.front, "bob", "GET /seats/support/completions/never?wait=1s&conversation=c", "")(`404 .*"for":"unknown"`)
	})
}
