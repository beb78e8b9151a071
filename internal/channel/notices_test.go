package channel_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/support/texts"
	"github.com/seat-tenure/tenure/seat/seattest"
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
