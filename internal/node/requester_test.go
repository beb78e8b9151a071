package node_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
)

func inUserShop(t *testing.T, test func(*testing.T, *userShop)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(t, newUserShop(t, newFleet(t), userShopDoc)) })
}

func TestRequesterFollowsTheWork(t *testing.T) {
	inUserShop(t, func(t *testing.T, s *userShop) {
		kim, want := s.signIn("k/42"), events.Requester{Sender: "web:support:user:k%2F42", Channel: "web", User: "k/42", Issuer: "web:support"}
		s.chat(kim, "tell billing hello")
		turns := s.expect("support:k/42 billing:k/42")
		s.chat(kim, "ask billing ask ada why")
		turns = append(turns, s.expect("support:k/42 billing:k/42")...)
		s.node.twin.Kill()
		s.start(nil)
		s.decide(`answerJob(id: %q, text: "because")`)
		resumed := s.expect("billing:k/42 support:k/42")
		if resumed[1].Resume == nil {
			t.Error("the answer lacks the context of the question")
		}
		s.chat(kim, "refund")
		s.decide(`approveJob(id: %q)`)
		turns = append(append(turns, resumed...), s.expect("support:k/42 support:k/42")...)
		for i, req := range turns {
			if req.Baggage.Requester != want {
				t.Errorf("turn %d, of %s, has %+v", i, req.Seat, req.Baggage.Requester)
			}
		}

		s.chat(kim, "assign billing")
		if got := s.expect("support:k/42 billing:refused")[1].Baggage.Requester; got != (events.Requester{}) {
			t.Errorf("a task has %+v", got)
		}

		s.pause("billing")
		s.chat(kim, "ask billing hello")
		s.mutate(fmt.Sprintf(`dropWaiting(handle: "billing", positions: ["%d"], reason: "test")`, s.newest("billing").Seq))
		s.expect("support:k/42 support:k/42") // the second reads that there is no answer
		s.chat(kim, "ask billing again")
		s.Advance(time.Minute)
		s.expect("support:k/42 support:k/42") // the question has timed out, and is parked
		s.resume("billing")
		s.mutate(`replayParked(handle: "billing", reason: "test")`)
		s.expect("billing:k/42") // in a new chain

		s.graphql(`mutation {erase(sender: "web:support:user:k%2F42", reason: "asked") {done}}`, `"done":true`)
		if left := (&sagaShop{Fleet: s.Fleet, t: t}).holding("k%2F42"); len(left) > 0 {
			t.Errorf("after her erasure she is in %q", left)
		}
	})
}

func TestRequesterOfAQuestionToARemovedSeat(t *testing.T) {
	inUserShop(t, func(t *testing.T, s *userShop) {
		s.pause("billing")
		s.post("42", "ask billing hello")
		s.expect("support:42")
		s.node.apply(t, regexp.MustCompile(`.*handle: billing.*\n`).ReplaceAll([]byte(userShopDoc), nil))
		s.Until(func() bool {
			_, err := s.node.Operator().Operate(t.Context(), operation.Act{Actor: "ops", Reason: "gone"}, operation.RetireMailbox{Handle: "billing", Now: true})
			return err == nil
		})
		s.expect("support:42")
	})
}

func TestRequesterOfASendToken(t *testing.T) {
	inUserShop(t, func(t *testing.T, s *userShop) {
		headers := []string{"Authorization", userShopToken, "Content-Type", "application/json", "Accept", "application/json, text/event-stream"}
		s.post("42", "tell billing hello")
		want := events.Requester{Sender: "token:app/42", Channel: "api", User: "42", Issuer: "token:app"}
		if got := s.expect("support:42 billing:refused")[1].Baggage.Requester; got != want { // billing does not list the token
			t.Errorf("got %+v, want %+v", got, want)
		}
		const query = `mutation {sendMessage(handle: "support", type: "task_assigned", data: {}, sender: {platform: "sms", id: "1"}) {id}}`
		s.api("POST /graphql", fmt.Sprintf(`{"query":%q}`, query), `200 {"data"`, headers...)
		s.expect("support:sms:1")
		s.api(postChat, chatBody("support", "hello", `,"user":"Kim/2"`), "200", headers...)
		s.api("POST /mcp", toolCall("send_message", `{"seat":"support","text":"hello"}`), "200", append(headers, "Tenure-User", "3")...)
		s.api("POST /mcp", toolCall("send_message", `{"seat":"support","text":"hello"}`), "200", headers...)
		s.expect("support:Kim/2 support:3 support:refused")
	})
}

func TestRequesterCannotBeClaimed(t *testing.T) {
	inUserShop(t, func(t *testing.T, s *userShop) {
		const kim = "web:support:user:42"
		const claim = `{"sender":"` + kim + `","channel":"web","user":"42","issuer":"web:support"}`
		s.chat(s.newVisitor(), "hello")
		s.api("POST /seats/support/mail?conversation="+kim+"&from="+kim, `{}`, "202")
		s.api("POST /seats/support/mail?from=token:app/42", `{}`, "202")
		s.publish("support", nil, `{}`, "ce-id", "bare", "requester", claim)
		for i, req := range s.expect("support:refused support:refused support:refused support:refused") {
			if who := req.Baggage.Requester; who.Sender == "" || who.Channel == "" || who.User != "" || who.Issuer != "" {
				t.Errorf("turn %d has %+v", i, who)
			}
		}

		// The answer is the node's own mail, so it must not take the user from the question.
		s.publish("billing", nil, `{}`, "ce-id", "q", "ce-type", events.A2ARequest, "ce-source", "support", "questions", `{"asked":1,"audience":{"requester":`+claim+`}}`)
		s.expect("billing:refused support:refused")

		s.pause("support")
		s.chat(s.signIn("42"), "hello")
		hers := s.newest("support")
		s.publish("support", hers.Header, `{"text":"other"}`, "ce-id", "copy")
		s.publish("billing", hers.Header, string(hers.Data))
		s.expect("billing:refused")
		s.resume("support")
		s.expect("support:42 support:refused") // in two turns, although they have one conversation and one sender
		if n := s.node.logs.Count("requester_unproved"); n != 3 {
			t.Errorf("%d claims were logged, want 3", n)
		}

		s.pause("billing")
		s.chat(s.signIn("42"), "ask billing hello")
		answer := events.OpenQuestion{ID: s.newest("billing").Header.Get("ce-id")}.Answer("billing", 0, nil, "").ID
		s.publish("support", nil, `{}`, "ce-id", answer, "ce-type", events.A2AMessage, "scope", s.newest("billing").Header.Get("scope"))
		if turns := s.expect("support:42 support:refused"); turns[1].Resume != nil {
			t.Error("a forged answer got the context of her question")
		}
	})
}

func TestRequestersShareWorkOnlyWithoutRules(t *testing.T) {
	t.Parallel()
	plain := strings.ReplaceAll(userShopDoc, userShopBinds, "")
	for name, c := range map[string]struct {
		doc, batch, asked, answered string
		jobs                        int
	}{
		"rules":          {userShopDoc, "support:1 support:2", "support:1 support:2", "support:refused", 2},
		"rules in lanes": {strings.Replace(userShopDoc, "concurrency: 1", "concurrency: 4", 1), "support:1 support:2", "support:1 support:2", "support:refused", 2},
		"none":           {plain, "support:666", "support:666 support:666", "support:666", 1},
	} {
		inBubble(t, name, func(t *testing.T) {
			s := newUserShop(t, newFleet(t), c.doc)
			s.pause("support")
			s.post("1", "hello")
			s.post("1", "hello")
			s.post("2", "hello")
			s.resume("support")
			if got := s.expect(c.batch)[0].Baggage.Requester; (got.User == "") != (c.doc == plain) {
				t.Errorf("the first turn has %+v", got)
			}

			for _, user := range []string{"1", "1", "2"} {
				s.post(user, "ask ada why")
				s.Advance(time.Second)
			}
			first, _, _ := strings.Cut(c.asked, " ")
			s.expect(first + " " + c.asked)
			if jobs := s.graphql(`{jobs(states: [WAITING]) {edges {node {id}}}}`, `.*`)[0]; strings.Count(jobs, "job-") != c.jobs {
				t.Errorf("want %d jobs: %s", c.jobs, jobs)
			}

			s.api("POST /seats/support/mail?conversation=token:app/c&from=ada", `{"text":"because"}`, "202")
			got := s.expect(c.answered)[0]
			if resumed := got.Resume != nil; resumed != (c.doc == plain) || got.Baggage.Requester.User != "" {
				t.Errorf("her mail resumed a job: %t, for %+v", resumed, got.Baggage.Requester)
			}
		})
	}
}

func TestRequesterInASlackThread(t *testing.T) {
	inUserShop(t, func(t *testing.T, s *userShop) {
		s.pause("support")
		thread := s.slack.Say(t.Context(), "U1", "C1", "", "hello")
		s.mention("U2", "C1", thread.TS, "me too") // its turn is shown her message, which arrives late
		s.notify("C1", thread, "app_mention")
		s.resume("support")
		s.expect("support:refused support:refused")
	})
}

func TestRequesterWaitsForTheKey(t *testing.T) {
	inUserShop(t, func(t *testing.T, s *userShop) {
		s.pause("support")
		s.post("42", "hello")
		cell := fleetstate.Cell[[]byte]{Broker: s.Conn, Name: "requester-key"}
		key, version, _ := cell.Load(t.Context())
		if err := (fleetstate.Cell[int]{Broker: s.Conn, Name: cell.Name}).Swap(t.Context(), 1, version); err != nil {
			t.Fatal(err)
		}
		s.node.twin.Kill()
		s.start(nil)
		s.api("POST /seats/support/mail?from=7", `{}`, "503", "Authorization", userShopToken)
		s.resume("support")
		s.expect("")
		_, version, _ = fleetstate.Cell[int]{Broker: s.Conn, Name: cell.Name}.Load(t.Context())
		if err := cell.Swap(t.Context(), key, version); err != nil {
			t.Fatal(err)
		}
		s.expect("support:42")
	})
}
