package callback_test

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestAHelpDeskHearsOfPeople(t *testing.T) {
	for reply, d := range map[string]turn.Delivery{
		`{"text":"2*3*4","by":"ada"}`: {
			Person: "ada", Completion: events.TurnCompleted{Outcome: events.OutcomeDone, Reply: []byte(`{"text":"2*3*4","by":"ada"}`)},
		},
		`{"escalated":true,"text":"A person will answer you here."}`: {Notice: true, Escalated: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &shop{t: t, secret: key}
			d.ReplyTo, d.For, d.Conversation = "callback:shop", "first", "c"
			want := `{"seat":"desk","id":"first","conversation":"c","outcome":"done","reply":` + reply + `}`
			if err := s.deliver(d); err != nil || !slices.Equal(s.bodies, []string{want}) {
				t.Errorf("got %q (%v), want %s", s.bodies, err, want)
			}
		})
	}
}
