package node_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

const (
	mailIDsDoc = frontDeskColleagues + `  - handle: support
    runner: {exec: [agent]}
    concurrency: %d
    schedules: [{name: daily, cron: "0 0 1 6 *", data: {text: for-ben}}]
callbacks: {shop: {url: "https://shop.test/in", secret: shop}}
hooks: {orders: {to: support, verify: bearer, secret: shop, conversation: "{body.thread}", post_to: "callback:shop"}}
`
	// sharedID has the form that a webhook gives its mail, so that every route can name it.
	sharedID = "hook:orders:7"
	// annsMark is in the text of Ann's mail, and so in her reply and its previews.
	annsMark = "for-ann"
)

// A customer has an id in chat, which every route can name as its sender.
type idCustomer struct{ user, conversation string }

var (
	ann = idCustomer{"ann", "anns"}
	ben = idCustomer{"ben", "bens"}
)

func (c idCustomer) query() string { return "from=chat:" + c.user + "&conversation=" + c.conversation }

// An idRoute sends mail with sharedID, and returns what its caller is told.
type idRoute struct {
	send func(d *shopDesk, c idCustomer) string
	// parks says that the route stores all mail, so that only the seat can turn it away.
	parks bool
	// anonymous says that it cannot name a sender.
	anonymous bool
	// onlyUnfinished says that its mail is parked for another reason once Ann's is complete.
	onlyUnfinished bool
}

const anyAnswer = "(?s:.*)"

func overHTTP(query string) idRoute {
	return idRoute{send: func(d *shopDesk, c idCustomer) string {
		return d.api("POST /seats/support/mail?reply_to=callback:shop&"+c.query()+query, `{"text":"for-ben"}`, anyAnswer, "Idempotency-Key", sharedID)[0]
	}}
}

func overGraphQL(wait string) idRoute {
	return idRoute{send: func(d *shopDesk, c idCustomer) string {
		const mutation = `mutation {sendMessage(handle: "support", id: %q, type: "task_assigned", data: {text: "for-ben"}, conversation: %q,
			sender: {platform: "chat", id: %q}%s) {completion {reply}}}`
		body := fmt.Sprintf(`{"query":%q}`, fmt.Sprintf(mutation, sharedID, c.conversation, c.user, wait))

		return d.api("POST /graphql", body, anyAnswer, "Content-Type", "application/json")[0]
	}}
}

func overChat(more string) idRoute {
	return idRoute{send: func(d *shopDesk, c idCustomer) string {
		return d.api(postChat, chatBody("support", "for-ben", fmt.Sprintf(`,"user":%q%s`, c.user, more)), anyAnswer,
			"Idempotency-Key", sharedID, "Tenure-Conversation", c.conversation, "Content-Type", "application/json")[0]
	}}
}

var idRoutes = map[string]idRoute{
	"HTTP":                overHTTP(""),
	"HTTP, waiting":       overHTTP("&wait=50s&follow=true"),
	"HTTP, as a stream":   overHTTP("&wait=50s&stream=true"),
	"GraphQL":             overGraphQL(""),
	"GraphQL, waiting":    overGraphQL(`, wait: "PT50S"`),
	"OpenAI":              overChat(""),
	"OpenAI, as a stream": overChat(`,"stream":true`),
	"HTTP, with a file": {send: func(d *shopDesk, c idCustomer) string {
		d.upload(sharedID, c.query(), "409 .*id_in_use", "data", `{"text":"for-ben"}`, "note.txt", "a file")
		return mailid.InUse
	}},
	"MCP": {send: func(d *shopDesk, c idCustomer) string {
		args := fmt.Sprintf(`{"seat":"support","id":%q,"text":"for-ben","conversation":%q}`, sharedID, c.conversation)
		return d.api("POST /mcp", toolCall("send_message", args), anyAnswer,
			"Tenure-User", c.user, "Content-Type", "application/json", "Accept", "application/json, text/event-stream")[0]
	}},
	"a schedule's run": {anonymous: true, send: func(d *shopDesk, _ idCustomer) string {
		body := fmt.Sprintf(`{"query":%q}`, `mutation {runSchedule(handle: "support", name: "daily", id: "`+sharedID+`") {id}}`)
		return d.api("POST /graphql", body, anyAnswer, "Content-Type", "application/json")[0]
	}},
	"NATS": {parks: true, send: func(d *shopDesk, c idCustomer) string {
		d.publish(c, "for-ben")
		return ""
	}},
	"NATS, with a type that runs no turn": {parks: true, onlyUnfinished: true, send: func(d *shopDesk, c idCustomer) string {
		d.publishType(c, "news", "for-ben")
		return ""
	}},
	"a webhook": {parks: true, anonymous: true, send: func(d *shopDesk, c idCustomer) string {
		h := http.Header{"Authorization": {"Bearer " + shopKey}, "Idempotency-Key": {"7"}}
		return d.node.Hooks.(*memoryListener).request("POST /hooks/orders", fmt.Sprintf(`{"thread":%q}`, c.conversation), h)
	}},
}

// publish stores mail with sharedID as a client of NATS does, so no node's API sees it.
func (d *shopDesk) publish(c idCustomer, text string) {
	d.t.Helper()
	d.publishType(c, events.TaskAssigned, text)
}

func (d *shopDesk) publishType(c idCustomer, mailType, text string) {
	d.t.Helper()
	h := events.Header{}
	for key, value := range map[string]string{
		events.HeaderID: sharedID, events.HeaderType: mailType, events.HeaderSender: "chat:" + c.user,
		events.HeaderConversation: c.conversation, events.HeaderReplyTo: "callback:shop",
	} {
		h.Set(key, value)
	}

	w := events.Write{Subject: d.Subjects.Mail("support", events.Inbox), Header: h, Data: fmt.Appendf(nil, `{"text":%q}`, text)}
	if _, err := d.Conn.Stream(events.StreamMail).Append(d.t.Context(), w); err != nil {
		d.t.Fatal(err)
	}
}

func (d *shopDesk) accepted(mutation string) {
	d.t.Helper()
	d.graphql("mutation {"+mutation+" {__typename}}", `"(Accepted|Erasure)"`)
	d.Advance(time.Second)
}

func (d *shopDesk) callbacks() []string {
	d.guard.Lock()
	defer d.guard.Unlock()

	return slices.Clone(d.posts)
}

// An idState brings Ann's mail to some point, and later lets its work end.
type idState struct{ reach, finish func(d *shopDesk) }

func annSends(text string) func(*shopDesk) {
	return func(d *shopDesk) {
		d.publish(ann, text+" "+annsMark)
		d.Advance(2 * time.Second)
	}
}

const (
	pauseSupport  = `pauseSeat(handle: "support", reason: "a test")`
	resumeSupport = `resumeSeat(handle: "support", reason: "a test")`
)

var idStates = map[string]idState{
	"waiting": {
		reach:  func(d *shopDesk) { d.accepted(pauseSupport); annSends("hello")(d) },
		finish: func(d *shopDesk) { d.accepted(resumeSupport) },
	},
	"running":  {reach: annSends("slow")},
	"retrying": {reach: annSends("fail"), finish: (*shopDesk).replaceNode},
	"retrying at a new holder": {
		reach:  func(d *shopDesk) { annSends("fail")(d); d.accepted(pauseSupport); d.replaceNode() },
		finish: func(d *shopDesk) { d.accepted(resumeSupport) },
	},
	"complete": {reach: annSends("hello")},
	"complete, but not posted": {
		reach:  func(d *shopDesk) { d.setDown(true); annSends("hello")(d) },
		finish: func(d *shopDesk) { d.Advance(5 * time.Second); d.setDown(false) },
	},
	"kept for a person": {
		reach: func(d *shopDesk) {
			d.api("POST /seats/support/mail?wait=5s&"+ann.query(), `{"text":"hello"}`, "200")
			d.accepted(`takeConversation(handle: "support", conversation: "anns", for: "ada")`)
			d.api("POST /seats/support/mail?reply_to=callback:shop&"+ann.query(), `{"text":"`+annsMark+`"}`, "202", "Idempotency-Key", sharedID)
			d.Advance(time.Minute)
		},
		finish: func(d *shopDesk) {
			d.Advance(5 * time.Second)
			d.accepted(`returnConversation(handle: "support", conversation: "anns")`)
		},
	},
}

func (d *shopDesk) setDown(down bool) {
	d.guard.Lock()
	defer d.guard.Unlock()
	d.down = down
}

// atIDDesks runs a test on a seat with one turn at a time, and on one with lanes.
func atIDDesks(t *testing.T, test func(*testing.T, *shopDesk)) {
	t.Parallel()
	for _, lanes := range []int{1, 4} {
		t.Run(fmt.Sprint("concurrency ", lanes), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &shopDesk{frontDesk: &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, doc: fmt.Sprintf(mailIDsDoc, lanes)}}
				d.start([]byte(d.doc))
				test(t, d)
			})
		})
	}
}

func (d *shopDesk) parkedForID() int { return d.parkedFor(mailid.InUse) }

// wantOnlyAnnAnswered checks that her mail has run and its reply is posted once, and that no other mail has run.
func (d *shopDesk) wantOnlyAnnAnswered() {
	d.t.Helper()
	d.api("GET /seats/support/completions/"+sharedID+"?follow=true", "", `200 .*"outcome":"done".*`+annsMark)

	for _, req := range d.ran() {
		for _, e := range req.Events {
			if e.ID == sharedID && !strings.Contains(string(e.Data), annsMark) {
				d.t.Errorf("a turn ran on the second mail: %s", e.Data)
			}
		}
	}

	replies := slices.DeleteFunc(d.callbacks(), func(post string) bool { return !strings.Contains(post, annsMark) })
	if len(replies) != 1 || !strings.Contains(replies[0], `"conversation":"anns"`) {
		d.t.Errorf("Ann's reply was posted as %q, want it once, for her conversation", replies)
	}
}

// Whatever Ann's mail is doing, nobody else can use its id: each is refused or parked, and none hears of her reply.
func TestAnIDBelongsToItsSender(t *testing.T) {
	t.Parallel()
	others := []idCustomer{ben, {ben.user, ann.conversation}, {ann.user, ben.conversation}}

	for name, state := range idStates {
		t.Run(name, func(t *testing.T) {
			atIDDesks(t, func(t *testing.T, d *shopDesk) {
				state.reach(d)

				parked := 0
				for name, route := range idRoutes {
					for i, other := range others {
						if route.anonymous && i > 0 {
							break
						}
						got := route.send(d, other)
						if route.parks && !route.onlyUnfinished {
							parked++
						}
						if strings.Contains(got, annsMark) || route.parks == strings.Contains(got, mailid.InUse) {
							t.Errorf("%s: %+v is told %s", name, other, got)
						}
					}
				}

				d.api("GET /seats/support/completions/"+sharedID+"?"+ben.query(), "", "409 .*id_in_use")

				if state.finish != nil {
					state.finish(d)
				}
				d.Advance(3 * time.Minute)
				d.wantOnlyAnnAnswered()

				// One more is parked if the API has learned of her mail only after it had stored another's.
				if got := d.parkedForID(); got < parked || got > parked+len(others)+1 {
					t.Errorf("%d mails are parked for their id, want about %d", got, parked)
				}
				const toldBen = `"conversation":"bens","outcome":"failed","reply":null`
				if posts := strings.Join(d.callbacks(), "\n"); strings.Count(posts, toldBen) < 3 { // two over NATS, and the webhook's
					t.Errorf("the shop was not told of each parked mail: %s", posts)
				}
			})
		})
	}
}

func TestARepeatOfTheSameSenderGetsTheFirstReply(t *testing.T) {
	t.Parallel()
	for name, word := range map[string]string{"waiting": "hello", "running": "slow", "retrying": "fail", "complete": "hello"} {
		t.Run(name, func(t *testing.T) {
			atIDDesks(t, func(t *testing.T, d *shopDesk) {
				state := idStates[name]
				state.reach(d)

				text := word + " " + annsMark
				data := `{ "text": "` + text + `" }`
				d.api("POST /seats/support/mail?"+ann.query(), data, "202", "Idempotency-Key", sharedID)
				d.publish(ann, text)
				if state.finish != nil {
					state.finish(d)
				}
				d.Advance(3 * time.Minute)

				d.api("POST /seats/support/mail?wait=5s&"+ann.query(), data, `200 .*"outcome":"done".*`+annsMark, "Idempotency-Key", sharedID)
				if n := d.parkedFor("its id"); n > 0 {
					t.Errorf("%d repeats are parked", n)
				}
			})
		})
	}
}

// The completion of such mail names a conversation that its sender never chose.
func TestARepeatOfMailWhoseTurnBeganAConversation(t *testing.T) {
	atIDDesks(t, func(_ *testing.T, d *shopDesk) {
		for id, text := range map[string]string{"question": "ask store", "job": "ask ada"} {
			for range 2 {
				d.api("POST /seats/support/mail?wait=5s&from=chat:ann", `{"text":"`+text+`"}`, `200 .*"outcome":"done"`, "Idempotency-Key", id)
				d.Advance(time.Minute)
			}
			d.api("POST /seats/support/mail?wait=5s&from=chat:ben", `{"text":"`+text+`"}`, "409", "Idempotency-Key", id)
		}
		d.graphql(`{parkedMail(handle: "support") {edges {node {reason}}}}`, `"edges":\[\]`)
	})
}

// Only Ben's mail is his, although its id leads to her work.
func TestTheErasureOfMailWithAnothersIDSparesTheOther(t *testing.T) {
	t.Parallel()
	pause := func(d *shopDesk) { d.accepted(pauseSupport) }
	for name, before := range map[string][]func(*shopDesk){
		"both wait":              {pause, annSends("hello")},
		"hers runs":              {annSends("slow")},
		"hers is complete":       {annSends("hello"), pause},
		"hers is with a person":  {idStates["kept for a person"].reach, pause},
		"his is parked":          {annSends("hello")},
		"his waits for its post": {annSends("hello"), func(d *shopDesk) { d.setDown(true) }},
	} {
		for _, customer := range []string{`sender: "chat:ben"`, `conversation: "bens"`} {
			t.Run(name+", by "+customer, func(t *testing.T) {
				atIDDesks(t, func(t *testing.T, d *shopDesk) {
					for _, step := range before {
						step(d)
					}
					d.publish(ben, "for-ben")
					d.Advance(5 * time.Second)

					d.accepted(`erase(` + customer + `, reason: "a test")`)
					d.Advance(2 * time.Minute)
					d.setDown(false)
					d.graphql("mutation {"+resumeSupport+" {__typename}}", anyAnswer)
					d.graphql(`mutation {returnConversation(handle: "support", conversation: "anns") {__typename}}`, anyAnswer)
					d.Advance(10 * time.Minute)

					d.wantOnlyAnnAnswered()
					if n := d.parkedForID(); n != 0 {
						t.Errorf("Ben's mail is still parked")
					}
				})
			})
		}
	}
}

func TestTheErasureOfUnreadableMailSparesTheOwnerOfItsID(t *testing.T) {
	atIDDesks(t, func(_ *testing.T, d *shopDesk) {
		annSends("hello")(d)
		d.publish(ben, "\a") // Go quotes that as JSON cannot
		d.Advance(time.Minute)
		d.graphql(`{parkedMail(handle: "support") {edges {node {reason}}}}`, "cannot be read")

		d.accepted(`erase(sender: "chat:ben", reason: "a test")`)
		d.Advance(2 * time.Minute)
		d.wantOnlyAnnAnswered()
	})
}

// Mail that is with a person has left the inbox, so a new node accepts Ben's. He must still hear nothing of hers.
func TestAWaitEndsAtAnothersResult(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"HTTP, waiting", "HTTP, as a stream", "GraphQL, waiting", "OpenAI", "OpenAI, as a stream", "MCP"} {
		t.Run(name, func(t *testing.T) {
			atIDDesks(t, func(t *testing.T, d *shopDesk) {
				kept := idStates["kept for a person"]
				kept.reach(d)
				d.replaceNode()

				var returning sync.WaitGroup
				returning.Go(func() { kept.finish(d) })
				got := idRoutes[name].send(d, ben)
				returning.Wait()

				if strings.Contains(got, annsMark) || !strings.Contains(got, mailid.InUse) {
					t.Errorf("Ben is told %s", got)
				}
				d.Advance(time.Minute)
				d.wantOnlyAnnAnswered()

				const get = "GET /seats/support/completions/" + sharedID + "?"
				d.api(get+ben.query(), "", "409 .*id_in_use")
				d.api(get+ann.query(), "", "200 .*"+annsMark)

				for c, refused := range map[idCustomer]bool{ann: false, ben: true} {
					if err := d.node.client(t).OthersID(t.Context(), "support", sharedID, "chat:"+c.user, c.conversation, "", false); (err != nil) != refused {
						t.Errorf("the command line of %s learns %v", c.user, err)
					}
				}
			})
		})
	}
}

// Her mail returns to the inbox behind his.
func TestMailThatWasWithAPersonKeepsItsID(t *testing.T) {
	atIDDesks(t, func(_ *testing.T, d *shopDesk) {
		kept := idStates["kept for a person"]
		kept.reach(d)
		d.accepted(pauseSupport)
		d.publish(ben, "for-ben")
		kept.finish(d)

		d.Advance(time.Minute)
		d.accepted(resumeSupport)
		d.Advance(time.Minute)
		d.wantOnlyAnnAnswered()
	})
}

func TestItsOwnerSeesThePreviewsOnAnyNode(t *testing.T) {
	whileWatched(t, narratorDoc, nil, func(t *testing.T, w *watched) {
		const private = `text {"text":"Private"}`
		w.holder.stream(t, streamMail+"&"+ann.query(), "m", `"Private HANG Bye."`).expect(acceptedEvent, private)
		w.front.stream(t, streamCompletion+"&"+ann.query(), "", "").expect(private)
	})
}

func TestTheCommandLineLearnsWhoseAnyIDIs(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		cl := d.node.client(t)
		for _, id := range []string{"https://shop/1", "a/../b", "..", "50% ?#"} {
			d.api("POST /seats/support/mail?wait=5s&"+ann.query(), `{"text":"hello"}`, "200", "Idempotency-Key", id)
			if err := cl.OthersID(t.Context(), "support", id, "chat:ann", ann.conversation, "", false); err != nil {
				t.Errorf("%s: Ann is told %v", id, err)
			}
			if err := cl.OthersID(t.Context(), "support", id, "chat:ben", ben.conversation, "", false); !strings.Contains(fmt.Sprint(err), mailid.InUse) {
				t.Errorf("%s: Ben is told %v", id, err)
			}
		}

		for data, refused := range map[string]bool{`{"text":"hello"}`: false, `{"text":"cancel"}`: true} {
			err := cl.OthersID(t.Context(), "support", "..", "chat:ann", ann.conversation, mailid.ContentOf([]byte(data), nil), false)
			if strings.Contains(fmt.Sprint(err), mailid.OtherData) != refused {
				t.Errorf("for %s, Ann is told %v", data, err)
			}
		}

		if cl.OthersID(t.Context(), "support", "unknown", "chat:ben", ben.conversation, "", false) == nil {
			t.Error("a node without the result vouches for it")
		}

		gone, cancel := context.WithCancel(t.Context())
		cancel()
		if cl.OthersID(gone, "support", "..", "chat:ben", ben.conversation, "", false) == nil {
			t.Error("a question without an answer counts as no")
		}
	})
}

func TestTheCommandLineGetsOnlyItsOwnPreviews(t *testing.T) {
	whileWatched(t, narratorDoc, nil, func(t *testing.T, w *watched) {
		w.holder.stream(t, streamMail+"&"+ann.query(), "m", `"Private HANG Bye."`).expect(acceptedEvent, `text {"text":"Private"}`)

		var watching sync.WaitGroup
		cl := w.front.client(t)
		for _, c := range []idCustomer{ben, ann} {
			watching.Go(func() {
				var shown strings.Builder
				err := cl.OwnPreviews(t.Context(), "support", "m", "chat:"+c.user, c.conversation, false, func(_ string, data []byte) { shown.Write(data) })

				hers := c == ann
				if err != nil || strings.Contains(shown.String(), "Private") != hers || strings.Contains(shown.String(), "id_in_use") == hers {
					t.Errorf("%s is shown %s, and told %v", c.user, &shown, err)
				}
			})
		}
		watching.Wait()
	})
}

func TestNobodySeesThePreviewsOfAnothersMail(t *testing.T) {
	whileWatched(t, narratorDoc, nil, func(t *testing.T, w *watched) {
		const conversation = `(handle: "support", conversation: "anns") {__typename}}`
		w.holder.stream(t, streamMail+"&"+ann.query(), "first", `"Hello"`).expect(acceptedEvent, "text .*", "completion .*")
		w.holder.wantAnswer(t, "mutation {takeConversation"+conversation, 200, "Accepted")
		w.holder.stream(t, streamMail+"&"+ann.query(), "m", `"Private"`).expect(acceptedEvent)
		w.Advance(time.Minute)

		bens := w.front.stream(t, streamMail+"&"+ben.query(), "m", `"Hello"`).expect(acceptedEvent)
		w.Advance(5 * time.Second)
		w.holder.wantAnswer(t, "mutation {returnConversation"+conversation, 200, "Accepted")
		bens.expect(`error .*id_in_use.*`)
	})
}
