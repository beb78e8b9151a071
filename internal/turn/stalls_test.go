package turn_test

import (
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
)

func TestOnlyTheConversationThatWaitsForItsProviderIsStalled(t *testing.T) {
	atBothWidths(t, awayAfterACall(10*time.Minute, false), func(h *helpdesk) {
		h.write("kim.1", "an order")
		h.f.Advance(time.Second)
		h.write("lee.1", "Hello")

		var stalled []events.Mail
		for i := 0; i < 90 && len(stalled) == 0; i++ { // as the router asks; mail is not stalled during an attempt
			h.f.Advance(2 * time.Second)
			stalled = h.inboxes.Stalled(time.Minute)
		}
		if len(stalled) != 1 || stalled[0].ID != "kim.1" {
			h.t.Errorf("stalled are %+v", stalled)
		}

		h.expect(20*time.Minute, events.OutcomeDone, "kim.1")
		if got := h.inboxes.Stalled(time.Minute); len(got) > 0 {
			h.t.Errorf("after the answer, stalled are %+v", got)
		}
	})
}

func TestAVisitorHearsOfTheWaitForAnUnknownCall(t *testing.T) {
	const visitor = "web:dev:visitor:kim"
	atTillIn(t, visitor, withKey+", web: {origins: [https://shop.example]}, memory: {scope: sender}, budget: {turns: {day: 50}}", func(t *testing.T, s *till) {
		s.insists()
		s.boot("b")
		s.first.Kill()
		s.Advance(time.Minute)

		var got []string
		v, _ := webchat.ParseVisitor(visitor)
		_, err := (&webchat.Store{Broker: s.Conn}).Read(t.Context(), v, 0, func(e webchat.Entry) error {
			got = append(got, e.Text)
			return nil
		})
		if err != nil || !slices.Equal(got, []string{channel.Notice(channel.KindDelayed)}) {
			t.Errorf("the visitor got %q; %v", got, err)
		}
	})
}
