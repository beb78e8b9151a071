package node_test

import (
	"bytes"
	"fmt"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
)

func (w *rightsWorld) conversations(caller, args string) string {
	return w.graphql(caller, `{findConversations`+args+` {edges {node {conversation eventId customerName state summary}} working waiting queued openKnown}}`)
}

func TestConversationsOfTheCallersSeats(t *testing.T) {
	inRightsWorld(t, func(_ *testing.T, w *rightsWorld) {
		w.want(w.mail("operator", "shop", "m1", "hello", "conversation=done&from=chat:mia&from_name=Mia+M%C3%BCller"), "^200")
		w.want(w.mail("operator", "shop", "alone", "hello", ""), "^200")
		w.want(w.mail("operator", "shop", "m2", "panic oops", "conversation=broke"), "^[25]")
		job := w.job("shop", "approval", "send")
		w.want(w.mail("operator", "hiddenseat", "m3", "hello", "conversation=hiddendone"), "^200")
		w.job("hiddenseat", "hiddenjob", "send")
		for _, seat := range []string{"shop", "hiddenseat"} {
			w.want(w.graphql("admin", fmt.Sprintf(`mutation {pauseSeat(handle: %q, reason: "test") {__typename}}`, seat)), "Accepted")
			w.Advance(time.Second)
			w.want(w.mail("operator", seat, "m4", "still there?", "conversation=next"+seat), "^202")
		}

		mine := w.want(w.conversations("viewer", ""), `"nextshop".*"QUEUED","summary":"still there\?".*"approval".*"WAITING","summary":"Needs approval: send".*`+
			`"broke".*"FAILED".*null,"eventId":"alone".*"done".*"Mia Müller","state":"DONE","summary":"re: hello"}}\],"working":0,"waiting":1,"queued":1,"openKnown":true`)
		if strings.Contains(mine, "hidden") {
			w.t.Errorf("a caller without that seat is shown %s", mine)
		}
		w.want(w.conversations("admin", `(search: "hidden")`), `nexthiddenseat.*hiddenjob.*hiddendone.*"waiting":2,"queued":2`)
		w.want(w.conversations("viewer", `(search: "hidden")`), `"edges":\[\]`)
		w.want(w.conversations("viewer", `(search: "muller", state: DONE, channel: "API", handle: "shop")`), `\[{"node":{"conversation":"done"[^{]*\]`)
		w.want(w.conversations("admin", `(search: "HELLO")`), `"hiddendone".*"alone".*"done"`)
		w.want(w.conversations("viewer", `(search: "re: hello mia")`), `\[{"node":{"conversation":"done"[^{]*\]`)
		w.want(w.conversations("viewer", `(search: "there?")`), `\[{"node":{"conversation":"nextshop"[^{]*\]`)
		var words []string
		for i := range 65 {
			words = append(words, fmt.Sprint(i))
		}
		w.want(w.conversations("admin", `(search: "`+strings.Join(words, " ")+`")`), "at most 64")
		for _, args := range []string{`channel: "fax"`, `first: 101`, `after: "x"`, `after: "Y29udmVyc2F0aW9uczpk"`, `handle: "a/b"`, `search: "` + strings.Repeat("a", 257) + `"`} {
			w.want(w.conversations("admin", "("+args+")"), "BAD_REQUEST")
		}

		one := func(args string) string {
			return w.graphql("viewer", `{conversation(handle: "shop", `+args+`) {job unanswered {id state} turns {edges {node {messages {fromName data}}}}}}`)
		}
		w.want(one(`conversation: "done"`), `"unanswered":\[\].*"messages":\[{"fromName":"Mia Müller","data":"hello"}\]`)
		w.want(one(`eventId: "alone"`), `"data":"hello"`)
		w.want(one(`conversation: "approval"`), job+`.*"data":"send"`)
		w.want(one(`conversation: "nextshop"`), `"unanswered":\[{"id":"m4","state":"QUEUED"}\],"turns":{"edges":\[\]`)
		w.want(one(`conversation: "hiddendone"`), `{"conversation":null}`)

		position := w.want(w.graphql("admin", `{waitingMail(handle: "shop") {edges {node {position}}}}`), `"position":("\d+")`)
		w.want(w.graphql("admin", `mutation {dropWaiting(handle: "shop", positions: [`+position+`], reason: "spam") {__typename}}`), "Accepted")
		w.Advance(time.Second)
		w.want(w.conversations("viewer", `(search: "next")`), `"edges":\[\].*"queued":0`)
	})
}

// The records stand for turns whose completions have expired.
func TestOlderConversationIsFoundOpenedAndErased(t *testing.T) {
	atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
		for i, id := range []string{"old1", "old2"} {
			work, at := events.DigestAll(id), time.Now().Add(time.Duration(i-9)*24*time.Hour)
			record, bad := events.Encode(d.node.Store.Subjects(), events.Meta{ID: id, Command: id, Source: "n1:00000001", Time: time.Now()}, events.TurnRecorded{
				Handle: "support", Thread: events.TurnToken("c"), Work: events.TurnToken(work), Part: events.PartEnded,
				TurnAttempt: events.TurnAttempt{Run: id, Attempt: 1, Epoch: 1, Owner: "n1:00000001", WorkKey: work, EventIDs: []string{id}, Conversation: "c", Sender: "chat:mia", Began: at},
				Steps: []events.TurnStep{
					{Number: 1, Kind: events.StepMail, Input: []byte(`{"id":"` + id + `","type":"task_assigned","sender":"chat:mia","data":"wedding ` + id + `"}`)},
					{Number: 2, Kind: events.StepEnded, At: at, Outcome: "completed", Output: []byte(`"re ` + id + `"`)},
				},
			})
			if _, err := d.node.Store.Stream(events.StreamTurns).Append(t.Context(), record); err != nil {
				t.Fatal(bad, err)
			}
		}
		const search = `{findConversations(search: "wedding") {edges {node {conversation customer state summary}}}}`
		d.graphql(search, `\[{"node":{"conversation":"c","customer":"chat:mia","state":"DONE","summary":"re old2"}}\]`)

		d.api("POST /seats/support/mail?conversation=c&from=chat:mia&wait=2s", `{"text":"again"}`, `200`)
		turns := func(args, pattern string) []string {
			t.Helper()
			return d.graphql(`{conversation(handle: "support", conversation: "c") {turns(`+args+`) {edges {node {messages {data} completion {reply}}} pageInfo {hasNextPage endCursor}}}}`, pattern)
		}
		const more = `"hasNextPage":true,"endCursor":("[^"]+")`
		next := turns("first: 1", `"again"[^\[]*`+more)[1]
		turns("first: 5 after: "+next, `"wedding old2".*"re old2".*"wedding old1".*"re old1".*"hasNextPage":false`)
		next = turns("first: 2", `"again".*"wedding old2".*`+more)[1]
		turns("first: 2 after: "+next, `"edges":\[{"node":{"messages":\[{"data":"wedding old1"}\].*"hasNextPage":false`)

		d.expectDialogue("c", "CUSTOMER wedding old1", "AGENT re old1 UNKNOWN", "CUSTOMER wedding old2", "AGENT re old2 UNKNOWN", "CUSTOMER again", "AGENT re: again NOT_SENT")

		d.graphql(`mutation {erase(sender: "chat:mia", reason: "a test") {__typename}}`, `"Erasure"`)
		d.graphql(search, `"edges":\[\]`)
		d.graphql(`{conversation(handle: "support", conversation: "c") {customer}}`, `"conversation":null`)
	})
}

func TestLongInboxIsReadInPart(t *testing.T) {
	inRightsWorld(t, func(_ *testing.T, w *rightsWorld) {
		for _, seat := range []string{"shop", "store"} {
			w.want(w.graphql("admin", fmt.Sprintf(`mutation {pauseSeat(handle: %q, reason: "test") {__typename}}`, seat)), "Accepted")
		}
		w.Advance(time.Second)
		for range 1001 {
			w.want(w.call("admin", "POST /seats/shop/mail", `1`), "^202")
		}
		w.want(w.call("admin", "POST /seats/store/mail?conversation=short", `1`), "^202")
		w.want(w.conversations("admin", `(search: "short")`), `"short".*"queued":1000,"openKnown":false`)
	})
}

func TestAttachmentIsServedAsBytesWithinRights(t *testing.T) {
	inRightsWorld(t, func(_ *testing.T, w *rightsWorld) {
		const page = "<script>alert(1)</script>"
		paths := map[string]string{}
		for _, seat := range []string{"shop", "hiddenseat"} {
			var body bytes.Buffer
			form := multipart.NewWriter(&body)
			part, _ := form.CreateFormFile("file", "page.html")
			fmt.Fprint(part, page)
			form.Close()
			w.want(w.call("admin", "POST /seats/"+seat+"/mail?conversation=c&wait=2s", body.String(), "Content-Type", form.FormDataContentType(), "Idempotency-Key", seat+"/&#1"), "^200")
			got := w.graphql("admin", `{conversation(handle: "`+seat+`", conversation: "c") {turns {edges {node {messages {attachments {name bytes path}}}}}}}`)
			paths[seat] = "/" + w.want(got, `"name":"page.html","bytes":25,"path":"([^"]+)"`)
		}
		client, header := w.client("viewer")
		request, _ := http.NewRequestWithContext(w.t.Context(), http.MethodGet, "http://localhost"+paths["shop"], nil)
		request.Header = header
		answer, err := client.Do(request)
		if err != nil {
			w.t.Fatal(err)
		}
		defer answer.Body.Close()
		w.want(fmt.Sprint(answer.Header), `Disposition:\[attachment\].*Policy:\[sandbox.*Type:\[application/octet-stream\].*nosniff`)
		w.want(w.call("viewer", "GET "+paths["shop"], ""), `^200 <script>alert\(1\)</script>$`)
		w.want(w.call("viewer", "GET "+paths["hiddenseat"], ""), "^403")
		w.want(w.call("viewer", "GET "+strings.Replace(paths["hiddenseat"], "hiddenseat", "shop", 1), ""), "^404")
		w.want(w.call("site", "GET "+paths["shop"], ""), "^403")
		w.want(w.call("viewer", "GET /seats/shop/attachments/*?mail=*", ""), "^404")
		w.want(w.call("viewer", "GET /seats/shop/attachments/0", ""), "^400")
	})
}

func TestFailingConversations(t *testing.T) {
	atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
		failed := func(search, pattern string) {
			t.Helper()
			d.graphql(`{findConversations(state: FAILED, search: "`+search+`") {edges {node {customer summary unanswered {why parked}}}}}`, pattern)
		}
		d.api("POST /seats/support/mail?conversation=c&from=chat:mia", `{"text":"fail"}`, `202`)
		d.Advance(time.Second / 4)
		failed("mia", `"customer":"chat:mia","summary":"fail","unanswered":\[{"why":"the agent fails","parked":null}\]`)
		d.failOver()
		d.Advance(5 * time.Second)
		d.graphql(`{conversation(handle: "support", conversation: "c") {customer state}}`, `"chat:mia","state":"DONE"`)

		// Retries would take six hours to park it.
		subjects := d.node.Store.Subjects()
		mail, badMail := events.EncodeMail(subjects, events.Mail{
			Handle: "support", Mailbox: events.Inbox, ID: "p", Type: events.TaskAssigned, Conversation: "d", Sender: "chat:tom", Data: []byte(`"help"`),
		}, "1")
		record, badRecord := events.Encode(subjects, events.Meta{ID: "1", Command: "1", Source: "n1:00000001", Time: time.Now()}, events.MailParked{
			Handle: "support", Mailbox: events.Inbox, EventID: "p", MailSeq: 1, Epoch: 1, Owner: "n1:00000001", Reason: "tried enough", Header: mail.Header, Data: mail.Data,
		})
		if _, err := d.node.Store.Stream(events.StreamDead).Append(t.Context(), record); err != nil {
			t.Fatal(badMail, badRecord, err)
		}
		d.Advance(time.Second)
		failed("tom", `"customer":"chat:tom","summary":"help","unanswered":\[{"why":"tried enough","parked":"\d+"}\]`)
	})
}
