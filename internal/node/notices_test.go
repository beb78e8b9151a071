package node_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestNoticeLeavesAtOnceAndItsLinkDecides(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		began := time.Now()
		s.customerWrites("c", "Refund A-17")
		card, letter := s.await("ada", 1)
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("the notices took %v of virtual time", took)
		}
		for _, text := range []string{card, letter, s.open("b", "GET", letter, "")} {
			s.expect(text, "refunds asks to call shop__refund", "order", "It arrived broken.", "carla@c.example", "Refund A-17", "!Warning")
		}

		// A scanner fetches the link, and tries what the page has.
		for _, method := range []string{"HEAD", "GET", "PUT", "POST"} {
			s.open("a", method, letter, "")
		}
		link := s.find(noticeLink, letter)
		s.expect(s.nodes["a"].API.Listener.(*memoryListener).request("GET "+link+"?verb=approve", "verb=approve", map[string][]string{}), "200 ", "Approve</button>")
		s.expect(s.nodes["a"].Hooks.(*memoryListener).request("POST "+link+"?verb=approve", "", map[string][]string{}), "400 ")
		s.expect(s.open("a", "POST", strings.Replace(letter, link, link[:len(link)-8]+"00000000", 1), "verb=approve"), "404 ")
		s.nodes["a"].Hooks.(*memoryListener).request("GET /wrong/prefix"+link, "", map[string][]string{})
		s.expect(s.open("a", "POST", letter, "verb=approve&text=only+half"), "400 ", "takes no note", "only half</textarea>")
		s.expectWork(0, 0)

		s.customerWrites("c", "Never mind")
		s.Advance(35 * time.Second)
		s.expect(s.open("b", "GET", letter, ""), "newer mail")
		s.expect(s.cards("UADA")[0], "newer mail")

		s.expect(s.open("a", "POST", letter, "verb=approve"), "200 ", "Approved by ada.")
		s.expect(s.expectWork(1, 1), `"by":"ada"`, `"outcome":"made"`)
		s.expect(s.open("b", "POST", letter, "verb=deny"), "Approved by ada.", "!A-17", "!<form")
		s.expect(s.cards("UADA")[0], "Approved by ada.", "!button")
		s.expectSecret(letter)

		s.customerWrites("d", "Refund A-17")
		card, letter = s.await("ada", 2)
		s.expect(card+letter, "of refunds, requested at", "has made the same call")
		s.expect(s.open("b", "POST", letter, "verb=deny&text=once+is+enough"), "Denied by ada.")
		s.expect(s.expectWork(1, 2), `"why":"once is enough"`)
	})
}

// Its card lacks the warning that the lost fleet may have made the call.
func TestANoticeFromBeforeARestoreMakesNoCall(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.customerWrites("c", "Refund A-17")
		card, _ := s.await("ada", 1)

		var file bytes.Buffer
		if err := s.nodes["a"].Backup(t.Context(), &file, "ada"); err != nil {
			t.Fatal(err)
		}
		s.press("UADA", card, "approve")
		s.expectWork(1, 1)

		s.nodes["a"].stop()
		s.nodes["b"].stop()
		clear(s.nodes)
		s.Fleet = restoredFrom(t, file.Bytes())
		s.restart("a")
		s.restart("b")

		s.press("UADA", card, "approve")
		s.expectWork(1, 1)
		if s.nodes["b"].logs.Count("msg=job_stuck") == 0 {
			t.Error("the job is not stuck")
		}
	})
}

// The record of the turn is read on a node that does not hold the seat.
func TestPageShowsWhatToolServersSaid(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.customerWrites("c", "Refund A-17")
		_, letter := s.await("ada", 1)
		s.customerWrites("c", "Never mind")
		s.Advance(35 * time.Second)
		s.expect(s.open("a", "GET", letter, ""), "<code>shop__get_order</code>", ">paid for A-17<", "<code>notes</code>", "!another customer",
			"!<code>shop__refund", `<th scope="row" class="short">order</th><td>A-17</td>`, "newer mail, at Sat 1 Jan")
		s.expect(s.cards("UADA")[0]+letter, "newer mail", "!paid for")
	})
}

func TestNoticeButtons(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.customerWrites("c", "Refund A-17")
		card, _ := s.await("ada", 1)
		for _, other := range []string{"UBOB", "UEVE", "USTRANGER", ""} { // bob may decide, but not with ada's buttons
			s.expect(s.press(other, card, "approve"), "200 ")
		}
		body := "payload=" + url.QueryEscape(s.interaction("UADA", card, "approve", ""))
		s.expect(s.nodes["a"].Hooks.(*memoryListener).request("POST /slack/desk", body, slacktest.Sign("guess", body, time.Now())), "401 ")
		typed := s.slack.Say(t.Context(), "UADA", "DUADA", "", "approve")
		s.fromSlack(slacktest.Event("message", "DUADA", typed))
		s.expectWork(0, 0)
		s.mu.Lock()
		s.expect(fmt.Sprint(s.read), "approve", "!A-17") // the agent reads her direct messages, but not the notices among them
		s.mu.Unlock()

		s.expect(s.press("UADA", card, "approve"), "200 ")
		s.press("UADA", card, "approve")
		s.expect(s.expectWork(1, 1), `"by":"ada"`)
		s.expect(s.cards("UADA")[0], "Approved by ada.", "A-17", "!button")

		s.customerWrites("d", "Ask")
		card, letter := s.await("ada", 2)
		s.expect(card, "Which size?", "plain_text_input")
		s.expect(s.open("b", "POST", letter, "verb=answer&text=+"), "400 ", "the answer is empty")
		s.expect(s.open("b", "POST", letter, "verb=approve"), "409 ")
		if !s.slack.Links()[0].Interact(t.Context(), s.interaction("UADA", card, "answer", "A2")) {
			t.Error("the answer over Socket Mode was not acknowledged")
		}
		s.expect(s.expectWork(1, 2), `"reply":"A2"`)
		s.expect(s.cards("UADA")[1], "Answered by ada.", "!plain_text_input")
	})
}

func TestTwoPeopleDecideAtOnce(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.customerWrites("c", "Refund A-17")
		s.Advance(110 * time.Second)
		if len(s.letters("bob")) > 0 || len(s.letters("ada")) != 1 {
			t.Fatal("somebody was told before remind_after")
		}
		_, toAda := s.await("ada", 2)
		_, toBob := s.await("bob", 1)
		s.expect(toAda+toBob, "Still waiting")
		s.nodes["b"].twin.Conn.Faults.Slow(events.StreamMemories, s.Subjects.Job("refunds", "*"), 1, time.Second) // so both are under way
		var pages [2]string
		var both sync.WaitGroup
		both.Go(func() { pages[0] = s.open("a", "POST", toAda, "verb=approve") })
		both.Go(func() { pages[1] = s.open("b", "POST", toBob, "verb=deny") })
		both.Wait()
		outcome, calls := "Denied by bob.", 0
		if strings.Contains(pages[0], "Approved by ada.") {
			outcome, calls = "Approved by ada.", 1
		}
		s.expectWork(calls, 1)
		for _, told := range append(append(s.cards("UADA"), s.cards("UBOB")...), pages[:]...) {
			s.expect(told, outcome)
		}
		if len(s.cards("UEVE")) > 0 {
			t.Error("eve was told")
		}
	})
}

func TestDeputyDecidesWithAToken(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.customerWrites("c", "Refund A-17")
		card, _ := s.await("ada", 1)
		op := operation.DecideJob{ID: s.find(regexp.MustCompile(`(job-\w+)`), card), Verb: "approve", Named: true}
		if _, err := s.nodes["a"].Operator().Operate(t.Context(), operation.Act{Actor: "eve"}, op); !errcode.Is(err, errcode.NotYours) {
			t.Errorf("eve got %v", err)
		}
		if _, err := s.nodes["a"].Operator().Operate(t.Context(), operation.Act{Actor: "bob"}, op); err != nil {
			t.Errorf("bob got %v", err)
		}
		s.expectWork(1, 1)
		s.expect(s.cards("UADA")[0], "Approved by bob.")
	})
}

func TestDeputyAnswersBeforeTheReminderAndDeadlinesEndTheRest(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		for _, conversation := range []string{"c", "d"} {
			s.customerWrites(conversation, "Ask")
		}
		s.customerWrites("e", "Refund A-17")
		s.Advance(5 * time.Second)
		s.Op.Send(t.Context(), events.Mail{
			Handle: "refunds", Mailbox: events.Inbox, ID: "x", Type: events.TaskAssigned, Time: time.Now(), Conversation: "c", Sender: "bob", Data: []byte(`{"text":"A2"}`),
		})
		s.expect(s.expectWork(0, 1), `"by":"bob"`)
		s.Advance(225 * time.Second)
		s.expectWork(0, 1)
		s.Advance(10 * time.Second)
		s.expect(s.expectWork(0, 3), `"outcome":"denied"`, "nobody decided within 4m", `"outcome":"failed"`, "nobody answered within 4m")
		s.expect(fmt.Sprint(s.cards("UBOB")), "Denied: nobody decided within 4m.", "Failed: nobody answered", "!button")
		s.expect(s.open("a", "POST", s.letters("bob")[0], "verb=approve"), "nobody")
		s.expectWork(0, 3)
	})
}

// TestNoticeSurvivesItsNodes kills the sender of the notices, or the job's holder, at each step.
func TestNoticeSurvivesItsNodes(t *testing.T) {
	drop := func(s *noticeShop, node string, st events.Stream, filter string) {
		s.nodes[node].twin.Conn.Faults.DropWrite(st, s.Subjects.Prefix()+filter, 10_000)
	}
	type step struct {
		before, after func(*noticeShop) // the notices
		kill          string
		letters       int
	}
	for name, step := range map[string]step{
		"unplanned": {before: func(s *noticeShop) { drop(s, "a", events.StreamFleet, ".fleet.notices.*") }},
		"planned":   {before: func(s *noticeShop) { drop(s, "a", events.StreamWork, ".work.desk.reply.>") }},
		"attempted": {before: func(s *noticeShop) {
			s.slack.Inject("chat.postMessage", "DUADA", slacktest.Hang)
			s.provider.Fail(emailtest.Faults{LoseMessage: true})
		}},
		// SMTP cannot tell whether a message has arrived, so it is sent again under its Message-ID.
		"posted": {before: func(s *noticeShop) { drop(s, "a", events.StreamWork, ".work.desk.reply.*.2") }, letters: 2},
		"journaled": {before: func(s *noticeShop) {
			s.slack.Inject("chat.postMessage", "DUADA", slacktest.RateLimit(2))
			time.AfterFunc(1500*time.Millisecond, func() { drop(s, "a", events.StreamFleet, ".fleet.notices.*") })
		}},
		"pressed":  {after: func(s *noticeShop) { drop(s, "b", events.StreamMemories, ".memories.refunds.job.*") }, kill: "b"},
		"decided":  {after: func(s *noticeShop) { drop(s, "b", events.StreamMail, ".agent.refunds.>") }, kill: "b"},
		"unedited": {after: func(s *noticeShop) { s.slack.Inject("chat.update", "DUADA", slacktest.Hang) }, kill: "a"},
	} {
		t.Run(name, func(t *testing.T) {
			inNoticeShop(t, func(t *testing.T, s *noticeShop) {
				if step.before != nil {
					step.before(s)
				}
				s.customerWrites("c", "Refund A-17")
				if s.Advance(5 * time.Second); step.before != nil {
					s.restart("a")
					s.Advance(45 * time.Second)
				}
				card, letter := s.await("ada", 1)
				s.expect(s.open("b", "GET", letter, ""), "Approve</button>")
				if step.after != nil {
					step.after(s)
					s.press("UADA", card, "approve")
					s.Advance(time.Second)
					s.restart(step.kill)
				}
				s.expect(s.press("UADA", card, "approve"), "200 ")
				s.expectWork(1, 1)
				ids := map[string]bool{}
				for _, m := range s.provider.Sent() {
					ids[s.find(noticeMessageID, string(m.Raw))] = true
				}
				if cards, letters := s.cards("UADA"), s.letters("ada"); len(cards) != 1 || len(letters) != max(1, step.letters) || len(ids) != 1 {
					t.Errorf("%d cards, and %d letters with %d ids", len(cards), len(letters), len(ids))
				}
				s.expect(s.cards("UADA")[0], "Approved by ada.")
			})
		})
	}
}

func TestLinkThatComesInIsRevoked(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.customerWrites("c", "Refund A-17")
		for i, quote := range []func(link string) string{
			func(link string) string { return "\nYes!\n\n> " + link[:30] + "\n> " + link[30:] + "\n" },
			func(link string) string {
				return "Content-Type: multipart/mixed; boundary=b\n\n--b\n\nSee this.\n--b\nContent-Type: message/rfc822\n\n" +
					"Content-Transfer-Encoding: base64\n\n" + base64.StdEncoding.EncodeToString([]byte(link)) + "\n--b--"
			},
		} {
			s.Until(func() bool { return len(s.letters("ada")) > i })
			letter := s.letters("ada")[i]
			s.provider.Deliver("desk@shop.example", fmt.Sprintf("From: ada@shop.example\nMessage-ID: <%d@a>\nSubject: Re\n%s", i, quote(s.find(noticeLink, letter))))
			s.Advance(5 * time.Second)
			s.expect(s.open("b", "POST", letter, "verb=approve"), "410 ", "!A-17")
			s.expectSecret(letter)
		}
		s.expectWork(0, 0)
		s.mu.Lock()
		s.expect(fmt.Sprint(s.read), "[link removed]")
		s.mu.Unlock()
		if letters := s.letters("ada"); len(letters) != 3 {
			t.Fatalf("%d letters, want one more for each revoked link", len(letters))
		}
		s.expect(s.letters("ada")[0], "!decided nothing")
		s.expect(s.letters("ada")[2], "New link: refunds asks to call", "That decided nothing")
		s.expect(string(s.provider.Sent()[0].Raw), "Subject: refunds asks to call")
		s.expect(s.open("b", "POST", s.letters("ada")[2], "verb=approve&text=%0D%0A"), "Approved by ada.")
		s.expectWork(1, 1)
	})
}

func TestBurstBecomesADigest(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.Op.Pause(t.Context(), "desk", false, "its channels still send", "ops")
		for i := range 12 {
			s.customerWrites(fmt.Sprint("c", i), fmt.Sprint("Refund A-", i))
			s.Advance(time.Second)
		}
		card, letter := s.await("ada", 4)
		if strings.Count(card, `"action_id":"approve"`) != 9 || len(noticeLink.FindAllString(letter, -1)) != 9 {
			t.Errorf("the digests lack some of 9 jobs:\n%s\n%s", card, letter)
		}
		s.press("UADA", card, "approve")
		s.expect(s.expectWork(1, 1), `"A-3"`)
		if card = s.cards("UADA")[3]; strings.Count(card, `"action_id":"approve"`) != 8 {
			t.Errorf("after one decision the digest is %s", card)
		}
	})
}

func TestLinkFollowsTheCompany(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.customerWrites("c", "Refund A-17")
		card, letter := s.await("ada", 1)
		corrected := strings.Replace(noticeShopDoc, "ada@shop", "new@shop", 1)
		s.nodes["a"].apply(t, []byte(corrected))
		s.Advance(2 * time.Second)
		s.expect(s.open("b", "POST", letter, "verb=approve"), "404 ")
		s.Until(func() bool { return len(s.letters("new")) > 0 })
		letter = s.letters("new")[0]
		s.nodes["a"].apply(t, []byte(strings.Replace(corrected, "supervisor: ada", "supervisor: eve", 1)))
		s.Advance(5 * time.Second)
		s.expect(s.open("b", "POST", letter, "verb=approve"), "no longer yours", "!A-17")
		s.press("UADA", card, "approve")
		s.expectWork(0, 0)
		s.expect(fmt.Sprint(s.cards("UEVE")), "Approve")
	})
}

func TestDeadlinePassesWhileNoNodeHoldsTheSeat(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.customerWrites("c", "Refund A-17")
		_, letter := s.await("ada", 1)
		s.nodes["b"].twin.Kill()
		s.expect(s.open("a", "POST", letter, "verb=approve"), "503 ", "not confirmed", "Approve</button>")
		s.Advance(4 * time.Minute)
		var late sync.WaitGroup
		a, link := s.nodes["a"].Hooks.(*memoryListener), s.find(noticeLink, letter)
		late.Go(func() {
			s.expect(a.request("POST "+link, "verb=approve", map[string][]string{"Content-Type": {"application/x-www-form-urlencoded"}}), "!Approved")
		})
		s.restart("b")
		late.Wait()
		s.expect(s.expectWork(0, 1), "nobody decided")
	})
}
