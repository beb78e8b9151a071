package node_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"mime/multipart"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
)

// expectDialogue checks a conversation's messages: the author, the beginning of the text, and what became of it.
func (d *frontDesk) expectDialogue(key string, want ...string) {
	d.t.Helper()
	query := fmt.Sprintf(`{conversation(handle: "support", conversation: %q) {messages {author text delivery waitsForPerson}}}`, key)
	var all []struct {
		Author, Text, Delivery string
		WaitsForPerson         bool
	}
	if err := json.Unmarshal([]byte(d.graphql(query, `"messages":(\[.*\])`)[1]), &all); err != nil {
		d.t.Fatal(err)
	}
	var got []string
	for _, m := range all {
		if m.WaitsForPerson {
			m.Delivery = "waits"
		}
		got = append(got, strings.TrimSpace(fmt.Sprintf("%s %.12s %s", m.Author, m.Text, m.Delivery)))
	}
	if !slices.Equal(got, want) {
		d.t.Errorf("the messages are\n%q, want\n%q", got, want)
	}
}

func TestMessagesOfAConversation(t *testing.T) {
	atFrontDesk(t, webChatKeys, func(_ *testing.T, d *frontDesk) {
		v := d.newVisitor()
		d.chat(v, "hello")
		key := d.graphql(`{findConversations {edges {node {conversation}}}}`, `"conversation":"([^"]+)"`)[1]
		act := func(mutation, more string) {
			d.graphql(fmt.Sprintf(`mutation {%s(handle: "support", conversation: %q%s) {__typename}}`, mutation, key, more), "Accepted")
			d.Advance(2 * time.Second)
		}
		d.api("POST /seats/support/mail?wait=2s&conversation="+key, `{"text":"psst"}`, `200`)
		d.Advance(time.Second)
		d.chat(v, "panic")
		said := []string{
			"CUSTOMER hello", "AGENT re: hello DELIVERED", "OPERATOR psst", "AGENT re: psst NOT_SENT",
			"CUSTOMER panic", fmt.Sprintf("NOTICE %.12s DELIVERED", slackApology),
		}
		d.expectDialogue(key, said...)

		act("takeConversation", "")
		d.chat(v, "anybody")
		d.expectDialogue(key, append(said, "CUSTOMER anybody waits")...)
		d.graphql(`{findConversations(search: "anybody") {edges {node {question}}}}`, `"question":"anybody"`)
		kept := d.graphql(fmt.Sprintf(`{conversation(handle: "support", conversation: %q) {messages(last: 1) {eventId}}}`, key), `\[{"eventId":("[^"]+")}\]`)[1]
		explain := `{explainTurn(handle: "support", eventId: ` + kept + `) {mail {text} turns {outcome why} answer {outcome text delivery} gaps}}`
		d.graphql(explain, `"anybody".*"waiting","why":"it is kept for .*"answer":{"outcome":null.*"gaps":\[\]`)

		act("replyToConversation", `, text: "I am here"`)
		d.graphql(explain, `"done","why":"[^"]*answered it.*"answer":{"outcome":"done","text":"I am here","delivery":"posted"}`)
		d.chat(v, "thanks")
		act("returnConversation", "")
		said = append(said, "CUSTOMER anybody", "PERSON I am here DELIVERED", "CUSTOMER thanks", "AGENT re: thanks DELIVERED")
		d.expectDialogue(key, said...)

		d.chat(v, "send")
		d.expectDialogue(key, append(said, "CUSTOMER send", fmt.Sprintf("NOTICE %.12s DELIVERED", slackNotice))...)
	})
}

// Without records the text comes from the seat's memory and from the taking.
func TestMessagesOfAnEscalation(t *testing.T) {
	for name, retention := range map[string]string{"with records": "", "without records": "retention: {turns: 0s}\n"} {
		t.Run(name, func(t *testing.T) {
			atFrontDesk(t, webChatKeys+"    escalate_to: ada\n"+retention, func(t *testing.T, d *frontDesk) {
				v := d.newVisitor()
				d.chat(v, "hello")
				key := d.graphql(`{findConversations {edges {node {conversation}}}}`, `"conversation":"([^"]+)"`)[1]
				act := func(mutation, more string) {
					d.graphql(fmt.Sprintf(`mutation {%s(handle: "support", conversation: %q%s) {__typename}}`, mutation, key, more), "Accepted")
					d.Advance(2 * time.Second)
				}
				notice := fmt.Sprintf("NOTICE %.12s DELIVERED", channel.Notice(channel.KindEscalated))
				askForPerson := func(id string) {
					h := http.Header(v).Clone()
					h.Set("Idempotency-Key", id)
					if got := d.node.Hooks.(*memoryListener).request("POST /chat/support/person", "", h); !strings.HasPrefix(got, "20") {
						t.Fatalf("the button got %s", got)
					}
					d.Advance(2 * time.Second)
				}
				askForPerson("first")
				d.chat(v, "anybody")
				said := []string{"CUSTOMER hello", "AGENT re: hello DELIVERED", notice}
				d.expectDialogue(key, append(said, "CUSTOMER anybody waits")...)
				act("replyToConversation", `, text: "I am here"`)
				act("returnConversation", "")
				said = append(said, "CUSTOMER anybody", "PERSON I am here DELIVERED")
				d.expectDialogue(key, said...)

				askForPerson("second")
				act("returnConversation", "") // nobody has replied, so the agent is told, and answers
				d.expectDialogue(key, append(said, notice, "AGENT re:  DELIVERED")...)
			})
		})
	}
}

func TestWhoDecidesSeesOnlyTheConversationsThatAreWithHer(t *testing.T) {
	inRightsWorld(t, func(_ *testing.T, w *rightsWorld) {
		send := func(key, id string) (path string) {
			var body bytes.Buffer
			form := multipart.NewWriter(&body)
			part, _ := form.CreateFormFile("file", "note.txt")
			fmt.Fprint(part, id)
			form.Close()
			w.want(w.call("admin", "POST /seats/shop/mail?from=chat:"+key+"&conversation="+key, body.String(), "Content-Type", form.FormDataContentType(), "Idempotency-Key", id), "^202")
			w.Advance(2 * time.Second)
			return "GET /" + w.want(w.graphql("admin", `{conversation(handle: "shop", conversation: "`+key+`") {messages {attachments {path}}}}`), `.*"path":"([^"]+)"`)
		}
		act := func(mutation, args string) {
			w.want(w.graphql("admin", `mutation {`+mutation+`(handle: "shop", `+args+`) {__typename}}`), "Accepted")
			w.Advance(2 * time.Second)
		}
		hers, others := []string{send("hers", "answered")}, []string{send("private", "private1"), send("privatedone", "private2")}
		act("takeConversation", `conversation: "hers", for: "ada"`)
		act("takeConversation", `conversation: "private", for: "privateperson"`)
		hers, others = append(hers, send("hers", "kept")), append(others, send("private", "private3"))
		act("pauseSeat", `reason: "test"`)
		hers, others = append(hers, send("hers", "waiting")), append(others, send("privatequeued", "private4"))

		w.want(w.conversations("ada", ""), `"edges":\[{"node":{"conversation":"hers"[^{]*\],"working":0,"waiting":1,"queued":0`)
		for _, args := range []string{`(search: "private")`, `(state: DONE)`, `(state: QUEUED)`} {
			w.want(w.conversations("ada", args), `"edges":\[\].*"queued":0`)
		}
		one := func(args, fields string) string {
			return w.graphql("ada", `{conversation(handle: "shop", `+args+`) {`+fields+`}}`)
		}
		w.want(one(`conversation: "hers"`, `messages {eventId}`), `"answered".*"kept".*"waiting"`)
		w.want(one(`conversation: "hers"`, `turns {edges {cursor}}`), "FORBIDDEN")
		for _, args := range []string{`conversation: "private"`, `conversation: "privatedone"`, `eventId: "private2"`} {
			w.want(one(args, `messages {text}`), `{"conversation":null}`)
		}
		for _, path := range hers {
			w.want(w.call("ada", path, ""), "^200")
			w.want(w.call("nobody", path, ""), "^403")
		}
		for _, path := range others {
			w.want(w.call("ada", path, ""), "^403")
		}
		act("returnConversation", `conversation: "hers"`)
		w.want(w.call("ada", hers[0], ""), "^403")
	})
}
