package node_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"
)

func TestSendTokenHasANamespace(t *testing.T) {
	inRightsWorld(t, func(t *testing.T, w *rightsWorld) {
		// It suppresses nobody's mail, and nobody's suppresses its own.
		w.want(w.mail("web", "shop", "1", "first", ""), `^200 {"id":"token:web/1".*re: first`)
		w.want(w.mail("operator", "shop", "1", "second", ""), `^200 {"id":"1".*re: second`)
		w.want(w.mail("site", "shop", "1", "third", ""), `^200 {"id":"token:site/1".*re: third`)
		w.want(w.mail("site", "shop", "token:web/1", "fourth", ""), `^200 {"id":"token:site/token:web/1".*re: fourth`)
		if e := w.lastTrigger(); e.Sender != "" || e.Conversation != "" {
			t.Errorf("all users of a token share the sender %q or the conversation %q", e.Sender, e.Conversation)
		}
		// Both forms of an id name its own mail.
		for _, id := range []string{"1", "token:web/1"} {
			w.want(w.mail("web", "shop", id, "first", ""), `^200 {"id":"token:web/1".*re: first`)
			w.want(w.call("web", "GET /seats/shop/completions/"+id, ""), `^200 {"id":"token:web/1".*re: first`)
			w.want(w.graphql("web", fmt.Sprintf(`{completion(handle: "shop", eventId: %q) {reply}}`, id)), `re: first`)
		}
		w.want(w.graphql("web", `mutation {sendMessage(handle: "shop", type: "task_assigned", data: "fifth", id: "2", wait: "PT1S") {id completion {reply}}}`), `"token:web/2".*re: fifth`)

		// It neither joins a conversation, nor speaks as a person or a seat.
		job := w.job("shop", "talk", "ask ada")
		for _, from := range []string{"ada", "store", "slack:UADA", "token:site/ada"} {
			w.want(w.mail("web", "shop", "as-"+from, "yes", "conversation=talk&from="+from), `^200 .*re: yes`)
			if e := w.lastTrigger(); e.Sender != "token:web/"+from || e.Conversation != "token:web/talk" {
				t.Errorf("from %s: the seat sees %q in %q", from, e.Sender, e.Conversation)
			}
		}
		w.want(w.graphql("admin", fmt.Sprintf(`{job(id: %q) {state}}`, job)), "WAITING")
		w.want(w.mail("web", "shop", "3", "x", "type=a2a_request"), `^403 .*only mail of the types`)

		w.want(w.mail("web", "shop", "4", "x", "reply_to=callback:hiddenapp"), `^403 .*its own name, callback:web`)
		w.want(w.mail("site", "shop", "4", "x", "reply_to=callback:site"), `^400 .*no callback \\"site\\""`)
		w.want(w.mail("web", "shop", strings.Repeat("x", 256), "x", ""), `^400 .*id`)
		for _, handle := range []string{"ada", "shp"} { // a person looks like nobody, and no handle is suggested
			w.want(w.mail("web", handle, "5", "x", ""), `^400 .*no seat \\"`+handle+`\\"","extensions":{"code":"REFUSED","refusal":"unknown_seat"}`)
		}

		// It is not shown what the agent asks a colleague.
		w.want(w.mail("web", "store", "7", "ask shop", "stream=true"), `"reply":{"asked":{}}`)
		w.want(w.mail("web", "store", "8", "ask shop", ""), `"reply":{"asked":{}}`)
		w.want(w.call("web", "GET /seats/store/completions/8", ""), `"reply":{"asked":{}}`)
		w.want(w.call("web", "GET /seats/store/completions/8?follow=true&wait=2s", ""), `"reply":"re: "`)

		// Nor why a turn failed.
		const failed = `"outcome":"failed".*"why":"the work did not succeed`
		w.want(w.mail("web", "shop", "9", "panic private", "stream=true"), failed)
		w.want(w.mail("web", "shop", "10", "panic private", "follow=true"), failed)
		for _, query := range []string{"", "?follow=true"} {
			w.want(w.call("web", "GET /seats/shop/completions/9"+query, ""), failed)
		}
		w.want(w.call("reader", "GET /seats/shop/completions/token:web/9", ""), `"why":"[^"]*private`)

		form := "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.txt\"\r\n\r\nwords\r\n--b--\r\n"
		w.want(w.call("web", "POST /seats/shop/mail?wait=2s", form, "Idempotency-Key", "6", "Content-Type", "multipart/form-data; boundary=b"), `^200 {"id":"token:web/6".*"done"`)
		if e := w.lastTrigger(); len(e.Attachments) != 1 {
			t.Errorf("the seat got %+v", e)
		}
	})
}

func TestAnswerByMailRecordsTheToken(t *testing.T) {
	inRightsWorld(t, func(_ *testing.T, w *rightsWorld) {
		job := w.job("shop", "talk", "ask ada")
		w.mail("operator", "shop", "answer", "yes", "conversation=talk&from=ada")
		w.want(w.graphql("admin", fmt.Sprintf(`{job(id: %q) {outcome to by}}`, job)), `"ANSWERED","to":"ada","by":"operator"`)
	})
}

func TestNarrowCallersDecideOnlyTheirJobs(t *testing.T) {
	inRightsWorld(t, func(_ *testing.T, w *rightsWorld) {
		decide := func(caller, verb, job string) string {
			return w.graphql(caller, fmt.Sprintf(`mutation {%sJob(id: %q) {__typename ... on Refused {message}}}`, verb, job))
		}
		hidden, first := w.job("hiddenseat", "1", "send"), w.job("shop", "2", "send")
		for _, caller := range []string{"ada", "@ada", "clerk", "@bob"} {
			if got, unknown := decide(caller, "approve", hidden), decide(caller, "approve", "job-0"); got != unknown {
				w.t.Errorf("%s can tell %s from %s", caller, got, unknown)
			}
		}
		w.want(w.graphql("ada", fmt.Sprintf(`{job(id: %q) {marks {kind job text}}}`, first)), `"SAME_CALL_WAITS","job":null,"text":"a job that you may not see waits`)
		w.want(decide("@bob", "approve", first), "is for ada")
		w.want(decide("ada", "cancel", first), "^403")
		w.want(w.graphql("ada", `{jobs {totalCount edges {node {id}}}}`), `"totalCount":1,.*`+first)
		w.want(decide("@ada", "approve", first), "Accepted")
		w.want(w.graphql("ada", fmt.Sprintf(`{job(id: %q) {by}}`, first)), `"by":"ada"`)

		// A job that is for any operator is not hers. A person without a role is not signed in.
		second := w.job("shop", "3", "ask ada")
		w.node.apply(w.t, []byte(strings.NewReplacer("supervisor: ada, ", "", "  - {handle: ada, kind: human, access: decide}\n", "").Replace(rightsDoc)))
		w.Advance(time.Second)
		w.want(w.graphql("ada", fmt.Sprintf(`mutation {answerJob(id: %q, text: "yes") {... on Refused {message}}}`, second)), "no such job")
		w.want(w.graphql("@ada", `{caller {name}}`), "^401")
		w.want(w.graphql("@bob", fmt.Sprintf(`mutation {answerJob(id: %q, text: "yes") {__typename}}`, second)), "Accepted")
	})
}

func TestNarrowingATokenEndsWhatItWaitsFor(t *testing.T) {
	inRightsWorld(t, func(_ *testing.T, w *rightsWorld) {
		answers := make(chan string)
		for _, caller := range []string{"reader", "viewer"} {
			go func() { answers <- w.call(caller, "GET /seats/shop/completions/1?wait=2s", "") }()
		}
		w.Advance(100 * time.Millisecond)
		narrower := maps.Clone(rightsTokens)
		narrower["reader"], narrower["viewer"] = "read seats=store", "read seats=store"
		w.setTokens(narrower)
		w.want(w.mail("operator", "shop", "1", "private", ""), "^200")
		first, second := <-answers, <-answers
		w.want(first, "^401")
		w.want(second, "^401")
	})
}

// TestNarrowRulesHoldHoweverAFieldIsAsked covers what the matrix's generated requests do not.
func TestNarrowRulesHoldHoweverAFieldIsAsked(t *testing.T) {
	inRightsWorld(t, func(_ *testing.T, w *rightsWorld) {
		w.want(w.graphql("viewer", `query($h: ID! = "hiddenseat") {...f} fragment f on Query {caller: seat(handle: $h) {state}}`), `FORBIDDEN.*"data":{"caller":null}`)
		w.want(w.graphql("viewer", `{seat(handle: "shop") {state holder {id}}}`), `FORBIDDEN.*"state":"HELD","holder":null`)
		w.want(w.graphql("viewer", `{seats(first: 1) {totalCount pageInfo {hasNextPage} edges {node {handle}}}}`), `"totalCount":1,.*false.*"shop"`)
		w.want(w.graphql("viewer", `{caller {role seats} __type(name: "Seat") {fields {name}}}`), `^200 {"data".*"READ","seats":\["hidenseat","shop"\].*"holder"`)
		w.want(w.graphql("web", `mutation {sendMessage(handle: "shop", type: "task_assigned", data: 1) {id} pauseSeat(handle: "shop", reason: "x") {__typename}}`), `^403`)

		// A session has the rights of its token.
		code := w.want(w.call("viewer", "POST /session/code", ""), `{.*}`)
		client, _ := w.client("")
		resp, err := client.Post("http://localhost/session", "application/json", strings.NewReader(code))
		if err != nil {
			w.t.Fatal(err)
		}
		defer resp.Body.Close()
		var key string
		fmt.Fscanf(resp.Body, `{"key":%q}`, &key)
		cookie := resp.Cookies()[0]
		w.want(w.call("", "GET /events", "", "Cookie", cookie.Name+"="+cookie.Value, "Tenure-Session", key), `^403 .*viewer is limited`)
	})
}
