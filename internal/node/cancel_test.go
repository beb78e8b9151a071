package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/node"
)

const (
	teamDoc = `company: {name: Acme}
callbacks: {shop: {url: "https://shop.test/in", secret: shop}}
roles:
  - {handle: ada, kind: human}
  - {handle: lead, runner: {exec: [agent]}, supervisor: ada, escalate_to: ada, concurrency: %d, sandbox: {command: [work], provider: [fake]}}
  - {handle: clerk, runner: {exec: [agent]}, concurrency: 4}
  - {handle: payer, runner: {exec: [agent]}, supervisor: ada, approve: [shop__pay]}
  - {handle: idle, runner: {exec: [agent]}}
  - {handle: away, runner: {exec: [agent]}, placement: {node: none}}
`
	leadOnly  = "token-that-may-operate-lead"
	cancelWhy = `"why":"cancelled by ops: not wanted"`
	// everywhere leaves a running turn, an approval, mail at two seats, and a question that is being worked on.
	everywhere = "send clerk hang; send payer pay; send idle pay; send away pay; ask clerk hang"
)

// A cancelTeam has agents that take the steps which their mail lists. An agent that resumes pays.
type cancelTeam struct {
	*shopDesk
	level   int
	boxes   sandboxtest.Fake
	release chan struct{} // ends the step hang

	notesMu sync.Mutex
	notes   []string // each as "CONVERSATION: SEAT WHAT"
}

func inCancelTeam(t *testing.T, fleetLevel int, test func(*cancelTeam)) {
	t.Helper()
	t.Parallel()
	for name, lanes := range map[string]int{"serial": 1, "lanes": 4} {
		inBubble(t, name, func(t *testing.T) {
			desk := &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, doc: fmt.Sprintf(teamDoc, lanes)}
			d := &cancelTeam{shopDesk: &shopDesk{frontDesk: desk}, level: fleetLevel, release: make(chan struct{})}
			d.start()
			test(d)

			history := strings.TrimPrefix(d.api("GET /events", "", `(?s)200 .*`)[0], "200 ")
			if report, err := audit.Check(strings.NewReader(history)); err != nil || !report.OK() {
				t.Errorf("the audit: %v %+v", err, report)
			}
		})
	}
}

func (d *cancelTeam) add() *hosted {
	dir := d.t.TempDir()
	tokens, err := graph.ParseTokens("tokens", "ops:"+memoryToken+" admin\nviewer:"+frontDeskReader+" read\nnarrow:"+leadOnly+" operate seats=lead")
	if err != nil || os.WriteFile(filepath.Join(dir, "shop"), []byte(shopKey), 0o600) != nil {
		d.t.Fatal("no tokens or secrets", err)
	}

	pay := tool.New("shop__pay", "Pays.", true, func(ctx context.Context, _ tool.Call, a refundReason) (any, error) {
		if !retry.Sleep(ctx, 2*time.Second) {
			return nil, &tool.UnheardError{Err: context.Cause(ctx)}
		}
		d.note(a.Why + " paid")

		return json.RawMessage(`{"content":[]}`), nil
	})
	pay.Hints = json.RawMessage(`{}`) // as a server's tool has them

	d.boots++
	return boot(d.t, d.Fleet, fmt.Sprint("n", d.boots), []byte(d.doc), func(g *node.Given) {
		if d.level != level.Max {
			leveltest.Found(d.t, g.Store, d.level)
		}
		g.Secrets.Dir, g.CallbackTransport, g.Tools = dir, d.shopDesk, []tool.Tool{pay}
		g.Sandboxes = &d.boxes
		g.Runner, g.API.Tokens = func(company.Role) runner.Runner { return d }, func() *graph.Tokens { return tokens }
	})
}

func (d *cancelTeam) start() {
	d.node = d.add()
	d.Until(func() bool { return d.node.held() == 4 })
}

func (d *cancelTeam) note(what string) {
	d.notesMu.Lock()
	defer d.notesMu.Unlock()
	d.notes = append(d.notes, what)
}

// expectNotes checks what the agents have done since it was last called, in any order.
func (d *cancelTeam) expectNotes(want ...string) {
	d.t.Helper()
	d.notesMu.Lock()
	defer d.notesMu.Unlock()
	slices.Sort(d.notes)
	if slices.Sort(want); !slices.Equal(d.notes, want) {
		d.t.Errorf("the agents did %q, want %q", d.notes, want)
	}
	d.notes = nil
}

func (d *cancelTeam) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	var data struct{ Text, Question string }
	_ = json.Unmarshal(req.Events[len(req.Events)-1].Data, &data)
	script, conversation := data.Text+data.Question, req.Events[0].Conversation
	who := conversation + ": " + req.Seat
	if req.Resume != nil {
		d.note(who + " woke")
		script = map[string]string{"lead": "pay"}[req.Seat]
	}

	for step := range strings.SplitSeq(script, "; ") {
		var err error
		verb, rest, _ := strings.Cut(step, " ")
		to, text, _ := strings.Cut(rest, " ")
		switch verb {
		case "send":
			_, err = calls.Call(ctx, "", verb, fmt.Appendf(nil, `{"to":%q,"data":{"text":%q},"conversation":%q}`, to, text, conversation+"+"))
		case "tell":
			_, err = calls.Call(ctx, "", "send", fmt.Appendf(nil, `{"to":%q,"data":{"text":%q},"conversation":"all"}`, to, text))
		case "ask":
			_, err = calls.Call(ctx, "", verb, fmt.Appendf(nil, `{"to":%q,"question":%q}`, to, text))
		case "ask_all":
			_, err = calls.Call(ctx, "", verb, fmt.Appendf(nil, `{"questions":[{"to":"clerk","question":%q},{"to":"away","question":%[1]q}]}`, rest))
		case "wait":
			_, err = calls.Call(ctx, "", verb, []byte(`{"seconds":30}`))
		case "run_sandbox":
			_, err = calls.Call(ctx, "", verb, []byte(`{"brief":"build"}`))
		case "as_model": // whose repeated request joins the open job
			calls.ExpectModel()
		case "escalate":
			_, err = calls.Call(ctx, "", verb, []byte(`{"reason":"hard"}`))
		case "pay":
			_, err = calls.Call(ctx, "", "shop__pay", fmt.Appendf(nil, `{"why":%q}`, who))
		case "hang":
			select {
			case <-d.release:
			case <-ctx.Done():
				d.note(who + " stopped")
				err = context.Cause(ctx)
			}
		}
		if err != nil {
			return runner.Reply{}, err
		}
	}

	return runner.Reply{JSON: []byte(`{"text":"ok"}`)}, nil
}

// order sends mail in a conversation, and lets its work spread.
func (d *cancelTeam) order(seat, id, conversation, script string) {
	d.t.Helper()
	d.api("POST /seats/"+seat+"/mail?reply_to=callback:shop&conversation="+conversation, fmt.Sprintf(`{"text":%q}`, script), "202", "Idempotency-Key", id)
	d.Advance(time.Second)
}

func cancelMutation(seat, id, more string) string {
	const result = `{... on Refused {code} ... on Accepted {dryRun {would} cancelled {calls {handle tool outcome} incomplete}}}`
	return fmt.Sprintf(`mutation {cancelWork(handle: %q, eventId: %q, reason: "not wanted"%s) %s}`, seat, id, more, result)
}

func (d *cancelTeam) cancel(seat, id, pattern string) {
	d.t.Helper()
	d.graphql(cancelMutation(seat, id, ""), `"cancelled":.*`+pattern)
}

func (d *cancelTeam) stop(seat, conversation, pattern string) {
	d.t.Helper()
	d.graphql(fmt.Sprintf(`mutation {stopConversation(handle: %q, conversation: %q, reason: "not wanted") {... on Accepted {turn {state detail}}}}`, seat, conversation), pattern)
}

// expectEnd checks what whoever follows the mail is told within a second.
func (d *cancelTeam) expectEnd(seat, id, pattern string) {
	d.t.Helper()
	d.api("GET /seats/"+seat+"/completions/"+id+"?follow=true&wait=1s", "", `200 .*`+pattern)
}

func (d *cancelTeam) expectCancelled(seat, id string) {
	d.t.Helper()
	d.expectEnd(seat, id, `"outcome":"stopped".*`+cancelWhy)
}

func (d *cancelTeam) waitingJob() string {
	d.t.Helper()
	return d.graphql(`{jobs(states: [WAITING]) {edges {node {id}}}}`, `"edges":\[\{"node":\{"id":"(job-[^"]+)"\}\}\]`)[1]
}

func (d *cancelTeam) cancellations() int {
	subjects, err := d.Conn.Stream(events.StreamFleet).Subjects(d.t.Context(), d.Subjects.Cancel("*"))
	if err != nil {
		d.t.Fatal(err)
	}

	n := 0
	for _, count := range subjects {
		n += int(count)
	}

	return n
}

func TestCancelEndsOneRequestOnAllSeats(t *testing.T) {
	inCancelTeam(t, level.Max, func(d *cancelTeam) {
		d.pause("idle")
		d.order("lead", "doomed", "a", everywhere)
		approval := d.waitingJob()
		d.order("lead", "spared", "b", everywhere)

		const calls = `"calls":\[(\{"handle":"lead","tool":"send","outcome":"made"\},){4}\{"handle":"lead","tool":"ask","outcome":"made"\}\],"incomplete":false`
		d.graphql(cancelMutation("lead", "doomed", ", dryRun: true"), `"would":"lead: cancel the work.*`+calls)
		d.Advance(5 * time.Second)
		d.expectNotes()

		d.cancel("lead", "doomed", calls)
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
		d.order("lead", "own", "a", "pay; send clerk pay")
		d.cancel("lead", "own", `"calls":\[\{"handle":"lead","tool":"shop__pay","outcome":"made"\}`)
		d.expectCancelled("lead", "own")

		d.order("payer", "approved", "b", "pay")
		approval := d.waitingJob()
		d.decide(`approveJob(id: %q)`)
		d.Advance(time.Second)
		d.cancel("payer", "approved", `"calls":\[\{"handle":"payer","tool":"shop__pay","outcome":"made"\}\]`)
		d.expectCancelled("payer", "approved")
		d.graphql(`{job(id: "`+approval+`") {outcome end}}`, `(?i)"made","end":"cancelled"`)

		d.Advance(time.Minute)
		d.expectNotes("a: lead paid", "b: payer paid")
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
		d.graphql(cancelMutation("lead", "m", ""), "NEEDS_UPGRADE")
		d.stop("lead", "a", `"STOPPED","detail":null`)

		if d.expectEnd("lead", "m", `"outcome":"stopped"`); d.cancellations() != 0 {
			d.t.Error("an event was written that an older node cannot read")
		}
	})
}

func TestCancelStopsASandbox(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.mutate(fmt.Sprintf(`cancelWork(handle: "dev", eventId: %q, reason: "not wanted")`, d.job(firstIssue).Mail[0].EventIDs[0]))
		d.Advance(10 * time.Second)

		d.expectRunning()
		d.expectStopped()
	})
}
