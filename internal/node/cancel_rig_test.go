package node_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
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
	cancelTeamDoc = `company: {name: Acme}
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
	payFor  atomic.Int64 // how long a payment takes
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
			desk := &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, doc: fmt.Sprintf(cancelTeamDoc, lanes)}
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
		if !retry.Sleep(ctx, time.Duration(d.payFor.Load())) {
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
		g.Secrets.Dir = dir
		g.CallbackTransport = d.shopDesk
		g.Tools = []tool.Tool{pay}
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
			err = cmp.Or(err, context.Cause(ctx))
		case "fail":
			err = errors.New("the agent fails")
		case "park":
			d.note(who + " parked")
			err = &runner.WaitError{Why: "no room", Limit: 1}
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
	const result = `{... on Refused {code} ... on Accepted {dryRun {would} cancelled {open calls {handle tool outcome} incomplete}}}`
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
