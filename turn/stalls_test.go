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
		h.expect(5*time.Minute, events.OutcomeDone, "lee.1")
		if got := h.inboxes.Stalled(time.Minute); len(got) != 1 || got[0].ID != "kim.1" {
			h.t.Errorf("stalled are %+v", got)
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
