package node_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// eraseCarla returns once the receipt says that the erasure is done.
func (s *noticeShop) eraseCarla() {
	s.t.Helper()
	body := `{"query":"mutation { erase(sender: \"email:carla@c.example\", reason: \"asked\") { done } }"}`
	h := http.Header{"Authorization": {"Bearer " + memoryToken}, "Content-Type": {"application/json"}}
	s.expect(s.nodes["b"].API.Listener.(*memoryListener).request("POST /graphql", body, h), `"done":true`)
}

// TestNoticesOfAnErasedCustomerStop erases her while a notice and its reminders wait for both channels.
func TestNoticesOfAnErasedCustomerStop(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.provider.Fail(emailtest.Faults{Refuse: 451})
		s.slack.Inject("chat.postMessage", "DUADA", slacktest.RateLimit(200))
		s.customerWrites("c", "Refund A-17")
		s.Advance(130 * time.Second)
		s.eraseCarla()
		s.provider.Fail(emailtest.Faults{})
		s.Advance(10 * time.Minute)
		s.expect(fmt.Sprint(s.cards("UADA"), s.cards("UBOB")), "!A-17", "!carla", "!button")
		if sent := s.provider.Sent(); len(sent) > 0 {
			t.Errorf("sent %s", sent[0].Raw)
		}
	})
}

func TestAnErasureEndsRequestsThatShowTheCustomer(t *testing.T) {
	for _, method := range []string{"chat.postMessage", "chat.update"} {
		t.Run(method, func(t *testing.T) {
			inNoticeShop(t, func(t *testing.T, s *noticeShop) {
				var began, ended atomic.Bool
				s.slack.Inject(method, "DUADA", func(_ http.ResponseWriter, r *http.Request, _ func() []byte) {
					began.Store(true)
					<-r.Context().Done()
					ended.Store(errors.Is(r.Context().Err(), context.Canceled))
				})
				s.customerWrites("c", "Refund A-17")
				if method == "chat.update" {
					card, _ := s.await("ada", 1)
					s.press("UADA", card, "approve")
				}
				s.Until(began.Load)
				s.eraseCarla()
				synctest.Wait()
				if !ended.Load() {
					t.Errorf("%s was not cancelled by the erasure", method)
				}
			})
		})
	}
}

func TestRefusalToAnErasedCustomerStops(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.provider.Fail(emailtest.Faults{Refuse: 451})
		for _, who := range []string{"carla", "dora"} {
			s.provider.Deliver("desk@shop.example", fmt.Sprintf("From: %s@c.example\nMessage-ID: <%[1]s@c>\nSubject: Long\n\n%s", who, strings.Repeat("word\n", 60_000)))
		}
		s.Advance(10 * time.Second)
		s.eraseCarla()
		s.provider.Fail(emailtest.Faults{})
		s.Advance(10 * time.Minute)
		if sent := s.provider.Sent(); len(sent) != 1 || sent[0].To[0] != "dora@c.example" {
			t.Errorf("sent %s", sent)
		}
	})
}

func TestLinkOfAnErasedCustomerHasEnded(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.customerWrites("c", "Refund A-17")
		_, letter := s.await("ada", 1)
		s.eraseCarla()
		s.expect(s.open("a", "GET", letter, ""), "404 ", "!refunds")
		s.expect(s.open("b", "POST", letter, "verb=approve"), "404 ")
		s.expectWork(0, 0)
	})
}

func TestDelayedNoticeTellsOfTheDenial(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.provider.Fail(emailtest.Faults{Refuse: 451})
		s.customerWrites("c", "Refund A-17")
		s.Advance(245 * time.Second)
		s.provider.Fail(emailtest.Faults{})
		s.Advance(10 * time.Minute)
		for _, person := range []string{"ada", "bob"} {
			s.expect(fmt.Sprint(s.letters(person)), "No longer waiting: refunds asks", "Denied: nobody decided within 4m.", "!/decide/", "!Still waiting")
		}
	})
}

func TestNoticesLeaveWhileTheirSeatIsUnserved(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.nodes["a"].apply(t, []byte(strings.Replace(noticeShopDoc, "{node: a}", "{node: c}", 1)))
		s.Until(func() bool { return s.nodes["a"].held() == 0 })
		s.customerWrites("c", "Refund A-17")
		s.Advance(20 * time.Second)
		if cards, letters := s.cards("UADA"), s.letters("ada"); len(cards) != 1 || len(letters) != 1 {
			t.Fatalf("%d cards and %d letters", len(cards), len(letters))
		}

		s.nodes["a"].apply(t, []byte(noticeShopDoc))
		s.Advance(time.Minute)
		duty, err := s.Op.Lease(t.Context(), events.Lease{Kind: events.KindWorker, ID: "notices"})
		if err != nil || duty.Status == aggregates.LeaseHeld || len(s.cards("UADA"))+len(s.letters("ada")) != 2 {
			t.Errorf("with the seat back, the duty is %+v (%v), and ada has %q", duty, err, s.letters("ada"))
		}
		s.expect(s.open("b", "POST", s.letters("ada")[0], "verb=approve"), "Approved by ada.")
	})
}

func TestNoticesLeaveWhileTheirSeatIsClaimedButNotStarted(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.nodes["a"].apply(t, []byte(strings.Replace(noticeShopDoc, "{node: a}", "{node: c}", 1)))
		s.Until(func() bool { return s.nodes["a"].held() == 0 })
		stuck := fleettest.Outsider(s.Conn)
		held, err := stuck.Claim(t.Context(), events.SeatLease("desk"), commands.Claim{TTL: s.TTL, Protocol: seat.Protocol},
			func(uint64) (time.Duration, bool) { return 0, false })
		if err != nil {
			t.Fatal(err)
		}
		s.customerWrites("c", "Refund A-17")
		for range 10 {
			s.Advance(2 * time.Second)
			stuck.Renew(t.Context(), []commands.Tenure{held})
		}
		if letters := s.letters("ada"); len(letters) != 1 {
			t.Errorf("%d letters, want 1", len(letters))
		}
	})
}

// TestNoticesGoToCorrectedAddresses corrects both while the notices to the wrong ones are being retried.
func TestNoticesGoToCorrectedAddresses(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		s.provider.Fail(emailtest.Faults{Refuse: 451})
		s.slack.Inject("chat.postMessage", "DUADA", slacktest.RateLimit(20))
		s.customerWrites("c", "Refund A-17")
		s.Advance(5 * time.Second)
		s.nodes["a"].apply(t, []byte(strings.NewReplacer("ada@shop", "new@shop", "UADA", "UNEW").Replace(noticeShopDoc)))
		s.Advance(time.Second)
		s.provider.Fail(emailtest.Faults{})
		s.Advance(time.Minute)
		if len(s.cards("UADA")) != 0 || len(s.cards("UNEW")) != 1 || len(s.provider.Sent()) != 1 {
			t.Fatalf("the former member has %q, the new one %q, and %d e-mails left", s.cards("UADA"), s.cards("UNEW"), len(s.provider.Sent()))
		}
		s.expect(s.open("b", "GET", s.letters("new")[0], ""), "Approve</button>")
		s.press("UNEW", s.cards("UNEW")[0], "approve")
		s.expectWork(1, 1)
	})
}
