package turn_test

import (
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
)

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
