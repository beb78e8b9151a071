package node_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

const endingsDoc = frontDeskColleagues + "  - handle: support\n    runner: {exec: [agent]}\n" + webChatKeys +
	`callbacks: {shop: {url: "https://shop.test/in", secret: shop}}` + "\n"

// wording is how each interface says that work is in some state. All are patterns, and "" is no answer.
type wording struct {
	completion   string // the outcome of GraphQL's lastCompletion and of the HTTP route, which the command line and the console show
	explain      string // the outcome of the answer
	conversation string // the state in the console's list
	mcp          string // the status
	chat         string // the answer over OpenAI's protocol
	webChat      string // the status that a visitor sees if no post arrives
	callback     string // the outcome
}

// An ending is what a front desk's agent is told, what happens then, and what each interface says afterwards.
type ending struct {
	text  string
	then  func(d *frontDesk, conversation string)
	want  wording
	reply string
	shown []string // by the web chat: the posts, and the last state
}

func TestEveryInterfaceGivesAnEndingTheSameMeaning(t *testing.T) {
	t.Parallel()
	const failedAndStopped = `"failed",.*"stopped":true` // the web chat and callbacks keep their released values
	var (
		done    = wording{`"done"`, `"done"`, `"DONE"`, `"done"`, `200 .*"content":"`, `"working"`, `"done"`}
		stopped = wording{`"stopped"`, `"stopped"`, `"STOPPED"`, `"stopped"`, `502 .*"code":"stopped"`, failedAndStopped, failedAndStopped}
		failed  = wording{`"failed"`, `"failed"`, `"FAILED"`, `"failed"`, `502 .*"code":"failed"`, `"failed"}`, `"failed","reply":null}`}
		waiting = wording{"", "null", `"WAITING"`, `"waiting_for_person"`, `200 .*waits for a person`, `"person"`, ""}
		// Retried mail has not ended. The list files it under FAILED for an operator to look at, and says that it is not parked.
		retried = wording{"", "null", `"FAILED".*"parked":null`, `"running"`, `(200|504) .*not ended yet`, `"queued"`, ""}
		// Whoever waits for erased work is told that no reply will come. A completion and an explanation keep how its turn had ended.
		// The chat API can ask only by sending the mail again, which is refused.
		erased = wording{`"stopped".*"erased":true`, `"stopped".*was erased`, "", `"stopped".*was erased`, `409 .*"code":"id_in_use".*was erased`, "", ""}
		// Expired work is unknown, so the same id runs again. The callback and the chat's post were sent before.
		expired = wording{"", `"done"`, `"DONE"`, `"running"`, `200 .*"content":"re: hello`, "", `"done"`}
	)
	parked, withdrawn, erasedLater := failed, stopped, erased
	parked.explain, parked.conversation = `"parked"`, `"FAILED".*"parked":"\d+"`
	withdrawn.conversation = `"DONE"` // it has gone on with the newer mail
	erasedLater.completion, erasedLater.explain, erasedLater.callback = `"done".*"erased":true`, `"done".*was erased`, `"done"`

	mutate := func(mutation string) func(*frontDesk, string) {
		return func(d *frontDesk, conversation string) {
			d.graphql("mutation {"+fmt.Sprintf(mutation, conversation)+" {__typename}}", `"(Accepted|Erasure)"`)
		}
	}
	stop, erase := mutate(`stopConversation(handle: "support", conversation: %q, reason: "a test")`), mutate(`erase(conversation: %q, reason: "a test")`)
	decide := func(mutation string) func(*frontDesk, string) {
		return func(d *frontDesk, _ string) { d.decide(mutation) }
	}
	withdraw := func(d *frontDesk, conversation string) {
		id := d.graphql(`{jobs(states: [WAITING]) {edges {node {id}}}}`, `"(job-[^"]+)"`)[1]
		d.api("POST /seats/support/mail?conversation="+conversation+"&from="+conversation, `{"text":"withdraw `+id+`"}`, "202")
	}
	expire := func(d *frontDesk, _ string) {
		d.Conn.StepClock(8 * 24 * time.Hour)
		d.Advance(2 * time.Minute)
		d.api("POST /seats/store/mail", "{}", "202") // the view is trimmed with its next completion
	}

	notice, apology := channel.Notice(channel.KindNotice), channel.Notice(channel.KindApology)
	sorry, sorryLater := []string{apology, "(idle)"}, []string{notice, apology, "(idle)"}
	for name, e := range map[string]ending{
		"a reply":                     {text: "hello", want: done, reply: "re: hello", shown: []string{"re: hello"}},
		"a colleague has answered":    {text: "ask store", want: done, reply: "re: in stock", shown: []string{"re: in stock", "(idle)"}},
		"a person has answered":       {text: "ask ada", then: decide(`answerJob(id: %q, text: "yes")`), want: done, reply: "re: yes", shown: []string{notice, "re: yes"}},
		"a person is asked":           {text: "ask ada", want: waiting, shown: []string{notice, "(person)"}},
		"a person stops the turn":     {text: "slow", then: stop, want: stopped, shown: sorry},
		"a person cancels the job":    {text: "ask ada", then: decide(`cancelJob(id: %q)`), want: stopped, shown: sorryLater},
		"newer mail replaces the job": {text: "ask ada", then: withdraw, want: withdrawn, shown: sorryLater},
		"the job is stuck":            {text: "ask ada", then: decide(`answerJob(id: %q, text: "overspend")`), want: failed, shown: sorryLater},
		"the agent breaks":            {text: "panic", want: failed, shown: sorry},
		"the reply cannot be stored":  {text: `a"quote`, want: failed, shown: sorry},
		"the mail is over its budget": {text: "overspend", want: parked, shown: sorry},
		"the mail is tried again":     {text: "fail", want: retried, shown: []string{"(queued)"}},
		"erased during the turn":      {text: "slow", then: erase, want: erased},
		"erased during the job":       {text: "ask ada", then: erase, want: erased},
		"erased after the reply":      {text: "hello", then: erase, want: erasedLater},
		"the completion has expired":  {text: "hello", then: expire, want: expired, shown: []string{"re: hello"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				d := &shopDesk{frontDesk: &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, doc: endingsDoc}}
				d.start([]byte(d.doc))
				e.throughTheAPI(d)
				e.throughTheWebChat(d.frontDesk)
			})
		})
	}
}

func (e ending) data() string {
	data, _ := json.Marshal(map[string]string{"text": e.text})
	return string(data)
}

// reach lets the work on mail that was just sent come to its ending.
func (e ending) reach(d *frontDesk, conversation string) {
	d.Advance(2 * time.Second)
	if e.then != nil {
		e.then(d, conversation)
	}
	d.Advance(time.Minute)
}

// expect checks that got has the key with a value of that wording, and then the reply; or else that it matches none.
func (e ending) expect(d *frontDesk, what, got, key, wording, none string) {
	d.t.Helper()
	pattern := none
	if wording != "" {
		pattern = key + wording + ".*" + e.reply
	}
	if !regexp.MustCompile(pattern).MatchString(got) {
		d.t.Errorf("%s says %s, want %s", what, got, pattern)
	}
}

func (e ending) throughTheAPI(shop *shopDesk) {
	const all, outcome = "(?s:.*)", `"outcome":`
	d := shop.frontDesk
	query := func(q string) string { return d.graphql(q, all)[0] }
	d.api("POST /seats/support/mail?reply_to=callback:shop&conversation=chat:c&from=chat:c", e.data(), "202", "Idempotency-Key", "m")
	e.reach(d, "chat:c")

	e.expect(d, "HTTP", d.api("GET /seats/support/completions/m?follow=true", "", all)[0], "^200 .*"+outcome, e.want.completion, "^404")
	e.expect(d, "GraphQL", query(`{lastCompletion(handle: "support", eventId: "m") {outcome reply erased}}`), outcome, e.want.completion, `"lastCompletion":null}}`)
	e.expect(d, "the explanation", query(`{explainTurn(handle: "support", eventId: "m") {answer {outcome text} gaps}}`), outcome, e.want.explain, `"explainTurn":null}}`)
	e.expect(d, "the list", query(`{findConversations(search: "chat:c") {edges {node {state summary unanswered {parked}}}}}`), `"state":`, e.want.conversation, `"edges":\[\]`)
	shop.guard.Lock()
	e.expect(d, "the callback", strings.Join(shop.posts, "\n"), `^{"seat":"support","id":"m",.*`+outcome, e.want.callback, "^$")
	if len(shop.posts) > 1 {
		d.t.Errorf("the shop got several callbacks: %q", shop.posts)
	}
	shop.guard.Unlock()
	e.expect(d, "MCP", d.api("POST /mcp", toolCall("get_result", `{"seat":"support","id":"m","wait_seconds":5}`), all,
		"Content-Type", "application/json", "Accept", "application/json, text/event-stream")[0], `"structuredContent":.*"status":`, e.want.mcp, "^$")
	d.api(postChat, chatBody("support", e.text, `,"user":"c"`), e.want.chat+e.reply,
		"Idempotency-Key", "m", "Tenure-Conversation", "chat:c", "Content-Type", "application/json")
}

func (e ending) throughTheWebChat(d *frontDesk) {
	// visit sends the message while the seat is paused, so that beforeTheTurn comes between the two.
	visit := func(beforeTheTurn func()) chatVisitor {
		v := d.newVisitor()
		h := http.Header(v).Clone()
		h.Set("Idempotency-Key", "m")
		d.Op.Pause(d.t.Context(), "support", false, "a test", "ops")
		d.Advance(time.Second)
		d.node.Hooks.(*memoryListener).request("POST /chat/support/messages", e.data(), h)
		conversation := d.graphql(`{findConversations(state: QUEUED, channel: "web") {edges {node {conversation}}}}`, `"(web:[^"]+)"`)[1]
		beforeTheTurn()
		d.Op.Resume(d.t.Context(), "support", "a test", "ops")
		e.reach(d, conversation)
		return v
	}
	d.expectChat(visit(func() {}), e.shown...)
	if e.want.webChat == "" {
		return
	}

	// If no post reaches the chat, its status tells.
	r, _ := http.NewRequest(http.MethodGet, "http://localhost/chat/support/events", nil)
	r.Header = http.Header(visit(func() {
		d.node.twin.Conn.Faults.DropWrite(streams.Chats, d.Subjects.Prefix()+".chats.support.log.*", 10_000)
	}))
	resp, err := (&http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DialContext: d.node.Hooks.(*memoryListener).dial}}).Do(r)
	if err != nil {
		d.t.Fatal(err)
	}
	defer resp.Body.Close()
	stream, _ := io.ReadAll(resp.Body) // until the time limit
	statuses := strings.Split(string(stream), "event: status\n")
	if last := statuses[len(statuses)-1]; !regexp.MustCompile(`^data: {"state":` + e.want.webChat).MatchString(last) {
		d.t.Errorf("the web chat's last status is %q, want %s", last, e.want.webChat)
	}
}
