package process_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/fleet/streams"
	"github.com/seat-tenure/tenure/internal/work/outcome"
	"github.com/seat-tenure/tenure/seat/seattest"
)

const endingsDoc = frontDeskColleagues + "  - handle: support\n    runner: {exec: [agent]}\n" + webChatKeys +
	`callbacks: {shop: {url: "https://shop.test/in", secret: shop}}` + "\n"

// wording is how each interface says that work is in some state.
type wording struct {
	completion   string // the outcome of GraphQL's lastCompletion and of the HTTP route, which the command line and the console show
	explain      string // the outcome of the answer
	conversation string // the state in the console's list
	mcp          string // the status
	chat         string // a pattern for the answer over OpenAI's protocol
	webChat      string // the status that a visitor sees until a post arrives
	callback     string // the outcome; it has no word for stopped
}

var wordings = map[outcome.State]wording{
	outcome.Done:    {"done", "done", "DONE", "done", `200 .*"content":"`, "working", "done"},
	outcome.Stopped: {"stopped", "stopped", "STOPPED", "stopped", `502 .*"code":"stopped"`, "stopped", "failed"},
	outcome.Failed:  {"failed", "failed", "FAILED", "failed", `502 .*"code":"failed"`, "failed", "failed"},
	outcome.Parked:  {"failed", "parked", "FAILED", "failed", `502 .*"code":"failed"`, "failed", "failed"},
	outcome.Waiting: {"", "", "WAITING", "waiting_for_person", `200 .*waits for a person`, "person", ""},
}

// An ending is what a front desk's agent is told, what a person then does, and the state that follows.
type ending struct {
	text  string
	then  func(d *frontDesk, conversation string)
	want  outcome.State
	reply string
}

func TestEveryInterfaceGivesAnEndingTheSameMeaning(t *testing.T) {
	t.Parallel()
	stop := func(d *frontDesk, conversation string) {
		d.graphql(fmt.Sprintf(`mutation {stopConversation(handle: "support", conversation: %q, reason: "a test") {__typename}}`, conversation), "Accepted")
	}
	decide := func(mutation string) func(*frontDesk, string) {
		return func(d *frontDesk, _ string) { d.decide(mutation) }
	}
	for name, e := range map[string]ending{
		"a reply":                     {text: "hello", want: outcome.Done, reply: "re: hello"},
		"a colleague has answered":    {text: "ask store", want: outcome.Done, reply: "re: in stock"},
		"a person has answered":       {text: "ask ada", then: decide(`answerJob(id: %q, text: "yes")`), want: outcome.Done, reply: "re: yes"},
		"a person is asked":           {text: "ask ada", want: outcome.Waiting},
		"a person stops the turn":     {text: "slow", then: stop, want: outcome.Stopped},
		"a person cancels the job":    {text: "ask ada", then: decide(`cancelJob(id: %q)`), want: outcome.Stopped},
		"the job is stuck":            {text: "ask ada", then: decide(`answerJob(id: %q, text: "overspend")`), want: outcome.Failed},
		"the agent breaks":            {text: "panic", want: outcome.Failed},
		"the reply cannot be stored":  {text: `a"quote`, want: outcome.Failed},
		"the mail is over its budget": {text: "overspend", want: outcome.Parked},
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

func (e ending) throughTheAPI(d *shopDesk) {
	want := wordings[e.want]
	d.api("POST /seats/support/mail?reply_to=callback:shop&conversation=c", e.data(), "202", "Idempotency-Key", "m")
	e.reach(d.frontDesk, "c")

	if want.completion == "" {
		d.api("GET /seats/support/completions/m?follow=true", "", "404")
		d.graphql(`{lastCompletion(handle: "support", eventId: "m") {outcome}}`, `"lastCompletion":null`)
		d.graphql(`{explainTurn(handle: "support", eventId: "m") {turns {outcome} answer {outcome}}}`, `"suspended".*"answer":{"outcome":null`)
		d.expectCallbacks()
	} else {
		d.api("GET /seats/support/completions/m?follow=true", "", `200 .*"outcome":"`+want.completion+`".*`+e.reply)
		d.graphql(`{lastCompletion(handle: "support", eventId: "m") {outcome reply}}`, `"outcome":"`+want.completion+`".*`+e.reply)
		d.graphql(`{explainTurn(handle: "support", eventId: "m") {answer {outcome text}}}`, `"outcome":"`+want.explain+`".*`+e.reply)
		d.expectCallbacks(strings.TrimSpace("m " + want.callback + " " + e.reply))
	}
	d.graphql(`{findConversations(state: `+want.conversation+`) {edges {node {conversation state summary}}}}`, `"c","state":"`+want.conversation+`".*`+e.reply)
	d.api("POST /mcp", toolCall("get_result", `{"seat":"support","id":"m","wait_seconds":5}`), `200 .*"structuredContent":.*"status":"`+want.mcp+`".*`+e.reply,
		"Content-Type", "application/json", "Accept", "application/json, text/event-stream")
	d.api(postChat, chatBody("support", e.text, ""), want.chat+e.reply, "Idempotency-Key", "m", "Content-Type", "application/json")
}

func (e ending) throughTheWebChat(d *frontDesk) {
	want := wordings[e.want]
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
	var posts []string
	if e.text == "ask ada" {
		posts = append(posts, channel.Notice(channel.KindNotice))
	}
	switch {
	case e.text == "ask store": // the reply names the colleague's answer, so only the watch tells that the work is over
		posts = append(posts, e.reply, "(idle)")
	case e.want == outcome.Done:
		posts = append(posts, e.reply)
	case e.want == outcome.Waiting:
		posts = append(posts, "("+want.webChat+")")
	default:
		posts = append(posts, channel.Notice(channel.KindApology), "(idle)")
	}
	d.expectChat(visit(func() {}), posts...)

	// If no post reaches the chat, its status tells.
	d.expectChat(visit(func() {
		d.node.twin.Conn.Faults.DropWrite(streams.Chats, d.Subjects.Prefix()+".chats.support.log.*", 10_000)
	}), "("+want.webChat+")")
}
