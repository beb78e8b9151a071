package channel_test

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestAReplyThatAPersonCannotGetIsLogged(t *testing.T) {
	for reply, warnings := range map[string]int{
		`{"answer":"hi"}`: 1, `{"text":7}`: 1, `["hi"]`: 1, `7`: 1,
		``: 0, `null`: 0, `""`: 0, `{"text":""}`: 0, `{"text":null}`: 0, `"hi"`: 0,
	} {
		for machine, want := range map[bool]int{false: warnings, true: 0} {
			synctest.Test(t, func(t *testing.T) {
				var log seattest.Records
				r := &channel.Router{
					Outbox: channel.NewOutbox(new(channeltest.Journal), log.Logger()),
					Role:   func(context.Context, string) (company.Role, bool) { return desk, true },
					Fence:  func(string, uint64) error { return nil },
				}
				f := newFake(channel.SameID)
				f.traits.Machine = machine
				r.Add(f)
				go r.Outbox.Run(t.Context())
				done := events.TurnCompleted{EventIDs: []string{"m"}, Outcome: events.OutcomeDone, Reply: json.RawMessage(reply)}
				r.Deliver(t.Context(), turn.Delivery{ReplyTo: "fake:ada", Completion: done})
				if got := log.Count("chat_reply_without_text"); got != want {
					t.Errorf("%s, to a program %t: %d warnings, want %d", reply, machine, got, want)
				}
			})
		}
	}
}
