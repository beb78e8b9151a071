package channel_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestANoticeIsInTheRolesLanguage(t *testing.T) {
	role := desk
	role.Texts = texts.Set{Language: "de", Own: map[string]map[texts.Key]string{"de": {texts.Delayed: "Bis gleich!"}}}
	for want, p := range map[string]channel.Post{
		"nicht abschließen": {Kind: channel.KindApology},
		"Bis gleich!":       {Kind: channel.KindDelayed},
		"hier antworten":    {Kind: channel.KindNotice, Notice: texts.Escalated},
		"words of its own":  {Kind: channel.KindTooLarge, Text: "words of its own"},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &channel.Router{
				Outbox: channel.NewOutbox(new(channeltest.Journal), new(seattest.Records).Logger()),
				Role:   func(context.Context, string) (company.Role, bool) { return role, true },
			}
			f := newFake(channel.SameID)
			r.Add(f)
			go r.Outbox.Run(t.Context())
			p.Seat, p.ID, p.To = "desk", "m", "fake:ada"
			r.Post(t.Context(), p)
			synctest.Wait()
			if got := f.received(); !slices.ContainsFunc(got, func(text string) bool { return strings.Contains(text, want) }) {
				t.Errorf("she got %q, want %q", got, want)
			}
		})
	}
}

func TestWhatAChannelGetsOfAPerson(t *testing.T) {
	escalated, silent := turn.Delivery{Notice: true, Escalated: true}, turn.Delivery{}
	reply := turn.Delivery{Person: "ada", Completion: events.TurnCompleted{Reply: []byte(`"Hi"`)}}
	for name, c := range map[string]struct {
		traits channel.Traits
		d      turn.Delivery
		want   string // each post, as its kind and whether its text has her name
	}{
		"a program hears of an escalation": {channel.Traits{Machine: true}, escalated, "[" + channel.KindEscalated + " false]"},
		"and of a turn without words":      {channel.Traits{Machine: true}, silent, "[ false]"},
		"a customer does not":              {channel.Traits{}, silent, ""},
		"she reads who writes":             {channel.Traits{}, reply, "[" + channel.KindPerson + " true]"},
		"unless the channel shows that":    {channel.Traits{ShowsName: true}, reply, "[" + channel.KindPerson + " false]"},
		"a program gets the text alone":    {channel.Traits{Machine: true}, reply, "[" + channel.KindPerson + " false]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f, got := newFake(channel.SameID), ""
			f.traits.Machine, f.traits.ShowsName = c.traits.Machine, c.traits.ShowsName
			f.fail = func(p channel.Post) error {
				got += fmt.Sprintf("[%s %t]", p.Kind, strings.Contains(p.Text, "ada"))
				return nil
			}
			r := newRouter(t, f)
			r.Fence = func(string, uint64) error { return nil }
			c.d.ReplyTo, c.d.Completion.EventIDs, c.d.Completion.Outcome = "fake:kim", []string{"m"}, events.OutcomeDone
			synctest.Wait()
			r.Deliver(t.Context(), c.d)
			synctest.Wait()
			if got != c.want {
				t.Errorf("%s: got %q, want %q", name, got, c.want)
			}
		})
	}
}
