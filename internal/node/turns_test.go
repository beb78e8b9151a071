package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"

	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// A chain lists its turns across seats, jobs and failovers, and no others.
func TestTurnsOfAChain(t *testing.T) {
	atFrontDesk(t, "", func(_ *testing.T, d *frontDesk) {
		const post = "POST /seats/support/mail?wait=5s&follow=true"
		thread := func(chain, fields string) string {
			return `{turns(chain: "` + chain + `") {edges {node {` + fields + `}}}}`
		}

		d.unapproved(func() { d.api(post+"&conversation=c", `{"text":"ask store"}`, `200`) })
		asked := d.graphql(`{turns(first: 1) {edges {node {chains}}}}`, `"chains":\["(\w+)"\]`)[1]
		d.api(post, `{"text":"send"}`, `202`)
		sent := d.graphql(`{jobs {edges {node {chain argumentsText}}}}`, `"chain":"(\w+)","argumentsText":"{\\"data\\":1,\\"to\\":\\"store\\"}"`)[1]
		d.api(post, `{"text":"fail"}`, `202`)
		failed := d.graphql(`{waitingMail(handle: "support") {edges {node {chain from}}}}`, `"chain":"(\w+)","from":"ops"`)[1]
		d.failOver()
		d.decide(`approveJob(id: %q)`)
		d.Advance(time.Minute)

		d.graphql(thread(asked, "from"), `\[({"node":{"from":\["(store|support|ops)"\]}},?){3}\]`) // seats complete in any order
		d.graphql(thread(asked, "from root"), `"from":\["ops"\],"root":true`)
		d.graphql(thread(sent, "root"), `\[({"node":{"root":false}},){2}{"node":{"root":true}}\]`)
		d.graphql(thread(sent, "type memory {calls {tool to}}"), `"job_finished","memory":{"calls":\[{"tool":"send","to":"store"}\]`)
		d.graphql(thread(failed, "retries {epoch why} completion {epoch}"), `\[{"epoch":"1","why":"the agent fails"}.*"completion":{"epoch":"2"}`)

		after := d.graphql(`{turns(handle: "support", conversation: "c", first: 1) {pageInfo {hasNextPage endCursor}}}`, `true,"endCursor":"(.+?)"`)[1]
		first := `{turns(handle: "support", conversation: "c", after: "` + after + `") {edges {node {memory {expired mail}}}}}`
		d.graphql(first, `\[{"node":{"memory":{"expired":false,"mail":"ask store"}}}\]`)
		episode := d.graphql(`{memory(handle: "support", conversation: "c") {edges {node {id}}}}`, `"(episode-\w+)"`)[1]
		d.graphql(`mutation {forgetMemory(handle: "support", id: "`+episode+`", reason: "asked for") {__typename}}`, `Accepted`)
		d.graphql(first, `"expired":true,"mail":null`)

		for _, args := range []string{`conversation: \"c\"`, `handle: \"support\", chain: \"x\"`, `chain: \"\"`, `handle: \"a/b\"`, `first: 101`, `after: \"x\"`} {
			d.api("POST /graphql", `{"query":"{turns(`+args+`) {edges {cursor}}}"}`, `.*BAD_REQUEST`, "Content-Type", "application/json")
		}
	})
}

func TestOverview(t *testing.T) {
	const keys = "    budget: {turns: {day: 2}}\n    schedules: [{name: a, cron: '0 9 * * *'}, {name: b, cron: '0 8 * * *'}]\n" +
		"  - {handle: writer, runner: {exec: [agent]}, budget: {turns: {day: 100}}}\n"
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, slack: slacktest.NewProxy(&slacktest.Workspace{})}
		d.boot([]byte(frontDeskDoc+keys), "BOT", "signing")
		d.Until(func() bool { return d.node.held() == 3 })
		for _, seat := range []string{"writer", "writer", "support"} {
			d.api("POST /seats/"+seat+"/mail?wait=5s", `{}`, `200`)
		}
		d.Advance(5 * time.Second)
		d.graphql(`{topUsage(first: 1) {handle turns}}`, `\[{"handle":null,"turns":3},{"handle":"support","turns":1}\]`)
		d.graphql(`{topUsage(window: MONTH, first: 1) {handle}}`, `{"handle":"writer"}\]`)
		d.graphql(`{usageByDay(handle: "writer", days: 2) {from turns}}`, `\[{"from":"1999-12-31[^"]+","turns":0},{"from":"2000-01-01[^"]+","turns":2}\]`)
		d.graphql(`{nextSchedules(first: 1) {name}}`, `\[{"name":"b"}\]`)
	})
}

// Mail that is retried comes behind its sender's newer mail in other conversations, so its request may be out of date as soon as it is made.
func TestNewerMailIsMarked(t *testing.T) {
	const post, marks = "POST /seats/support/mail?", `{jobs(first: 1) {edges {node {marks {kind}}}}}`
	atFrontDesk(t, "    memory: {scope: sender}\n", func(_ *testing.T, d *frontDesk) {
		send := func(query, text string) {
			d.api(post+query, `{"text":"`+text+`"}`, `202`)
			d.Advance(100 * time.Millisecond)
		}
		from := func(id, text string) {
			m := events.Mail{Handle: "support", Mailbox: events.Inbox, ID: id + text, Type: events.TaskAssigned, Time: time.Now(), Sender: "shop:" + id}
			m.Data = []byte(`{"text":"` + text + `"}`)
			if _, err := d.Op.Send(d.t.Context(), m); err != nil {
				d.t.Fatal(err)
			}
			d.Advance(100 * time.Millisecond)
		}
		from("ines", "send")
		from("otto", "hello")
		d.graphql(marks, `"marks":\[\]`)
		from("ines", "never mind")
		d.graphql(marks, `NEWER_MAIL`)
		d.decide(`cancelJob(id: %q)`)

		from("kim", "send later")
		from("kim", "never mind")
		d.Advance(time.Minute)
		d.graphql(marks, `NEWER_MAIL`)
		d.decide(`cancelJob(id: %q)`)

		send("conversation=c", "send")
		send("conversation=c", "never mind")
		d.Advance(time.Minute)
		d.graphql(marks, `NEWER_MAIL`)
		d.graphql(`{jobs(first: 1) {edges {node {conversation}}}}`, `"conversation":"c"`)
	})
}
