package node_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
)

func TestCancelEndsOneRequestOnAllSeats(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.pause("idle")
		d.order("lead", "doomed", "a", everywhere)
		approval := d.waitingJob()
		d.order("lead", "spared", "b", everywhere)

		const calls = `"calls":\[(\{"handle":"lead","tool":"send","outcome":"made"\},){4}\{"handle":"lead","tool":"ask","outcome":"made"\}\]`
		const unknown = `,"incomplete":true` // no node has the memory of the seat away
		d.graphql(cancelMutation("lead", "doomed", ", dryRun: true"), `"would":"lead: cancel the work.*`+calls+unknown)
		d.Advance(5 * time.Second)
		d.expectNotes()

		d.cancel("lead", "doomed", calls) // incomplete only if the view still lacks the end of the mail at away
		d.expectNotes("a+: clerk stopped", "a: clerk stopped")
		d.expectCancelled("lead", "doomed")
		d.graphql(`{job(id: "`+approval+`") {state end}}`, `"ENDED","end":"(?i:cancelled)"`)
		d.graphql(`mutation {approveJob(id: "`+approval+`") {... on Refused {code}}}`, `WRONG_STATE`)
		d.graphql(`{explainTurn(handle: "lead", eventId: "doomed") {turns {handle outcome}}}`, `"idle","outcome":"stopped".*"away","outcome":"stopped"`)
		d.expectCallbacks("doomed failed")

		if d.cancel("lead", "doomed", calls); d.cancellations() != 1 {
			d.t.Errorf("%d events, want one", d.cancellations())
		}

		d.node.twin.Kill()
		close(d.release)
		d.start()
		d.graphql(`mutation {resumeSeat(handle: "idle", reason: "r") {__typename}}`, "Accepted")
		d.decide(`approveJob(id: %q)`)
		d.node.apply(d.t, []byte(strings.Replace(d.doc, ", placement: {node: none}", "", 1)))
		d.Advance(time.Minute)
		d.expectNotes("b: lead woke", "b: lead paid", "b+: payer paid", "b+: payer woke", "b+: idle paid", "b+: away paid")
		d.expectEnd("lead", "spared", `"outcome":"done"`)
		d.expectCallbacks("spared done ok")
	})
}

func TestCancelFromANodeThatHoldsNothingOfTheWork(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.graphql(`mutation {pauseSeat(handle: "idle", reason: "r") {__typename}}`, "Accepted")
		d.order("lead", "runs", "a", "hang")
		d.order("idle", "waits", "b", "pay")
		d.node = d.add()

		d.cancel("lead", "runs", "")
		d.cancel("idle", "waits", "")
		d.expectNotes("a: lead stopped")
		d.expectCancelled("lead", "runs")
		d.expectCancelled("idle", "waits")
	})
}

func TestEachNodeEndsItsPartWhenItReadsACancellation(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.order("lead", "m", "a", "send clerk hang; wait")
		first, _, err := d.Op.Completed(d.t.Context(), "lead", "m")
		if err != nil {
			d.t.Fatal(err)
		}
		if _, err := d.Op.CancelChain(d.t.Context(), first.Detail.Chains[0], "not wanted", "ops"); err != nil {
			d.t.Fatal(err)
		}

		d.expectCancelled("lead", "m")
		d.Advance(time.Second)
		d.expectNotes("a+: clerk stopped")
	})
}

func TestCancelStopsMailThatWaits(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.pause("idle")
		d.order("lead", "first", "c", "hang")
		for _, seat := range []string{"lead", "idle", "away"} {
			d.order(seat, seat, "c", "pay")
			d.cancel(seat, seat, `"calls":\[\]`)
			d.expectCancelled(seat, seat)
		}

		close(d.release)
		d.expectCallbacks("first done ok", "lead failed")
		d.graphql(`mutation {resumeSeat(handle: "idle", reason: "r") {__typename}}`, "Accepted")
		d.expectCallbacks("idle failed")
		d.expectNotes()
	})
}

func TestCancelEndsWhatWaitsAtASeatWithoutAHolder(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.order("lead", "job", "a", "ask ada Well?")
		d.order("lead", "question", "b", "ask away Well?")
		d.node.apply(d.t, []byte(strings.Replace(d.doc, "escalate_to: ada", "escalate_to: ada, placement: {node: none}", 1)))
		d.Until(func() bool { return d.node.held() == 3 })
		for _, id := range []string{"job", "question"} {
			d.cancel("lead", id, "")
			d.expectCancelled("lead", id)
		}

		d.node.twin.Kill() // the next node learns of it from its view
		d.node = d.add()
		d.node.apply(d.t, []byte(d.doc))
		d.Until(func() bool { return d.node.held() == 4 })
		d.Advance(10 * time.Second)
		d.graphql(`{jobs(states: [WAITING]) {edges {node {id}}}}`, `"edges":\[\]`)

		d.guard.Lock()
		slices.Sort(d.posts)
		d.guard.Unlock()
		d.expectCallbacks("job failed", "question failed")
		d.expectNotes()
	})
}

func TestCancelEndsTimersAndFanOuts(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.order("lead", "timer", "a", "wait")
		d.order("lead", "many", "b", "ask_all hang")
		for _, id := range []string{"timer", "many"} {
			d.cancel("lead", id, "")
			d.expectCancelled("lead", id)
		}

		d.Advance(time.Minute)
		d.expectNotes("b: clerk stopped")
		d.expectCallbacks("timer failed", "many failed")
	})
}

func TestACallUnderWayFinishesAndIsRecorded(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.payFor.Store(int64(5 * time.Second)) // longer than the command waits for turns
		d.order("lead", "own", "a", "pay; send clerk pay")
		d.cancel("lead", "own", `"tool":"shop__pay","outcome":"(running|unknown)"`)
		d.Advance(2 * time.Second)
		d.expectCancelled("lead", "own")
		d.cancel("lead", "own", `"tool":"shop__pay","outcome":"made"`)

		d.order("payer", "approved", "b", "pay")
		approval := d.waitingJob()
		d.decide(`approveJob(id: %q)`)
		d.Advance(time.Second)
		d.cancel("payer", "approved", `"tool":"shop__pay"`)
		d.Advance(2 * time.Second)
		d.expectCancelled("payer", "approved")
		d.graphql(`{job(id: "`+approval+`") {outcome end}}`, `(?i)"made","end":"cancelled"`)

		d.Advance(time.Minute)
		d.expectNotes("a: lead paid", "b: payer paid")
	})
}

func TestWorkThatPaysOnAnAnswerEndsAfterItsCall(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.payFor.Store(int64(10 * time.Second))
		d.order("lead", "m", "a", "ask clerk nothing")
		d.cancel("lead", "m", "")
		d.api("GET /seats/lead/completions/m?follow=true", "", "404")

		d.Advance(10 * time.Second)
		d.expectCancelled("lead", "m")
		d.expectNotes("a: lead woke", "a: lead paid")
	})
}

func TestCancelListsTheCallOfATurnWhoseStepsAreLost(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.order("lead", "m", "a", "pay; hang")
		d.Advance(3 * time.Second)
		d.pause("lead")
		d.node.twin.Kill()
		if err := d.Conn.Stream(events.StreamTurns).Purge(d.t.Context(), d.Subjects.Prefix()+".turns.>", 1<<40); err != nil {
			d.t.Fatal(err)
		}

		d.start()
		d.cancel("lead", "m", "")
		d.expectCancelled("lead", "m")
		d.cancel("lead", "m", `"tool":"shop__pay","outcome":"made"`)
	})
}

func TestStopEndsTheRequestsThatJoinedAJob(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		for _, id := range []string{"first", "second"} {
			d.api("POST /seats/payer/mail?conversation=a", `{"text":"send clerk hang; as_model; pay"}`, "202", "Idempotency-Key", id)
			d.Advance(time.Second)
		}

		d.stop("payer", "a", "is cancelled")
		if n := d.cancellations(); n != 2 {
			d.t.Errorf("the stop has cancelled %d requests, want both", n)
		}
	})
}

func TestATakingAfterACancellationIsANewRequest(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.order("lead", "m", "a", "wait")
		cancelled := d.graphql(`{job(id: "`+d.waitingJob()+`") {chain}}`, `"chain":"(\w+)"`)[1]
		d.cancel("lead", "m", "")
		d.Advance(time.Second)

		d.graphql(`mutation {takeConversation(handle: "lead", conversation: "a") {__typename}}`, "Accepted")
		if chain := d.graphql(`{job(id: "`+d.waitingJob()+`") {chain}}`, `"chain":"(\w+)"`)[1]; chain == cancelled {
			d.t.Error("the taking is in the cancelled chain, so its agent could not resume")
		}
	})
}

func TestARepeatedCancellationFindsNothingOpen(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		const cancel = `mutation {cancelWork(handle: "payer", eventId: "m", reason: "r") {... on Accepted {cancelled {open incomplete}}}}`
		d.order("payer", "m", "a", "pay")
		d.graphql(cancel, `"open":\["payer: the approval job-\w+"\],"incomplete":false`)
		d.graphql(cancel, `"open":\[\],"incomplete":false`)
	})
}

func TestCancelTakesTheIDOfAJob(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.order("lead", "m", "a", "send clerk hang; wait")
		d.cancel("lead", d.waitingJob(), `"open":\["lead: the timer job-\w+","clerk: the mail \w+"\].*"tool":"send"`)
		d.expectCancelled("lead", "m")
		d.cancel("lead", "m", `"open":\[\]`)
		d.expectNotes("a+: clerk stopped")
	})
}

func TestAReplayOfAllParkedMailLeavesOutCancelledWork(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.order("idle", "doomed", "a", "park")
		d.order("idle", "spared", "b", "park")
		d.expectNotes("a: idle parked", "b: idle parked")
		d.cancel("idle", "doomed", "")

		d.graphql(`mutation {replayParked(handle: "idle", reason: "r") {__typename}}`, "Accepted")
		d.Advance(5 * time.Second)
		d.expectNotes("b: idle parked")
	})
}

func TestMailThatSharedATurnIsCancelledTogether(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.pause("lead")
		d.order("lead", "one", "c", "")
		d.order("lead", "two", "c", "send clerk hang")
		d.graphql(`mutation {resumeSeat(handle: "lead", reason: "r") {__typename}}`, "Accepted")
		d.Advance(time.Second)

		d.cancel("lead", "two", "") // what the turn has sent is in the chain of the other mail
		d.expectNotes("c+: clerk stopped")
	})
}

func TestColleaguesMailOfTwoRequestsSharesNoTurn(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.pause("idle")
		d.order("lead", "doomed", "c", "tell idle hang")
		d.order("lead", "spared", "c", "tell idle pay")
		d.graphql(`mutation {resumeSeat(handle: "idle", reason: "r") {__typename}}`, "Accepted")
		d.Advance(5 * time.Second)

		d.cancel("lead", "doomed", "")
		d.Advance(5 * time.Second)
		d.expectNotes("all: idle stopped", "all: idle paid")
	})
}

func TestCancelLeavesAConversationWithItsPerson(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.order("lead", "m", "c", "send clerk hang; escalate")
		taking := d.waitingJob()
		d.cancel("lead", "m", "")

		d.Advance(5 * time.Second)
		d.expectNotes("c+: clerk stopped")
		d.graphql(`{job(id: "`+taking+`") {state}}`, `WAITING`)
	})
}

func TestMailThatJoinedAJobIsCancelledTogether(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		for _, named := range []string{"first", "second"} {
			for _, id := range []string{"first", "second"} {
				d.api("POST /seats/payer/mail?conversation="+named, `{"text":"send clerk hang; as_model; pay"}`, "202", "Idempotency-Key", named+id)
				d.Advance(time.Second)
			}
			d.waitingJob()

			before := d.cancellations()
			d.cancel("payer", named+named, "")
			d.expectCancelled("payer", named+"first")
			d.expectCancelled("payer", named+"second")
			if n := d.cancellations() - before; n != 2 {
				d.t.Errorf("naming the %s mail has cancelled %d requests, want both", named, n)
			}
		}
	})
}

func TestCancelRefusals(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.order("lead", "m", "a", "send clerk pay; ask ada Well?")
		d.order("idle", "other", "b", "hang")
		d.Advance(5 * time.Second)
		as := func(token, seat, id, pattern string) {
			d.t.Helper()
			body := fmt.Sprintf(`{"query":%q}`, cancelMutation(seat, id, ""))
			d.api("POST /graphql", body, ".*"+pattern, "Content-Type", "application/json", "Authorization", "Bearer "+token)
		}

		as(memoryToken, "lead", "typo", "UNKNOWN_MAIL")
		as(memoryToken, "nobody", "m", "UNKNOWN_SEAT")
		as(memoryToken, "lead", "", "BAD_REQUEST")
		as(frontDeskReader, "lead", "m", "FORBIDDEN")
		as(leadOnly, "idle", "other", "FORBIDDEN")
		if d.cancellations() != 0 {
			d.t.Error("a refused request has cancelled work")
		}

		as(leadOnly, "lead", "m", `"calls":\[(\{"handle":"lead"[^}]*\},?)+\]`)
		d.cancel("lead", "m", `"handle":"clerk","tool":"shop__pay"`)
	})
}

func TestStopOfAConversationCancelsItsWorkBetweenTurns(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		const cancelled = `"detail":"the conversation's open work is cancelled`
		d.order("lead", "other", "b", "ask clerk hang")
		for _, c := range []struct{ id, script, seat, state string }{
			{"running", "hang", "lead", "STOPPED"},
			{"retried", "fail", "lead", "NONE"},
			{"job", "wait", "lead", "NONE"},
			{"question", "ask away Well?", "lead", "NONE"},
			{"colleague", "ask clerk hang", "clerk", "STOPPED"},
		} {
			d.order("lead", c.id, "a", c.script)
			d.stop(c.seat, "a", `"`+c.state+`",`+cancelled)
			d.expectCancelled("lead", c.id)
			d.expectCallbacks(c.id + " failed")
		}
		d.stop("lead", "a", `"NONE","detail":null`)
		d.expectNotes("a: lead stopped", "a: clerk stopped")

		d.order("lead", "next", "a", "")
		close(d.release)
		d.expectCallbacks("next done ok", "other done ok")
		d.expectNotes("b: lead woke", "b: lead paid")
	})
}

func TestBelowLevelSevenOnlyATurnCanBeStopped(t *testing.T) {
	inCancelTeam(t, level.Six, func(d *cancelTeam) {
		d.order("lead", "m", "a", "hang")
		d.graphql(cancelMutation("lead", "m", ", dryRun: true"), "NEEDS_UPGRADE")
		d.graphql(cancelMutation("lead", "m", ""), "NEEDS_UPGRADE")
		d.stop("lead", "a", `"STOPPED","detail":null`)

		if d.expectEnd("lead", "m", `"outcome":"stopped"`); d.cancellations() != 0 {
			d.t.Error("an event was written that an older node cannot read")
		}
	})
}

func TestCancelStopsASandbox(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.mutate(`cancelWork(handle: "dev", eventId: %q, reason: "not wanted")`, d.job(firstIssue).Mail[0].EventIDs[0])
		d.Advance(10 * time.Second)

		d.expectRunning()
		d.expectStopped()
	})
}
