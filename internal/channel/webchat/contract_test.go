package webchat_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
)

func TestContract(t *testing.T) {
	channeltest.Run(t, func(t *testing.T) channeltest.Subject {
		r := newRig(t, "")
		reader := r.boot().visit("192.0.2.1")
		var newest *node
		return channeltest.Subject{
			Role: r.company.Roles[0],
			Start: func(ctx context.Context, store func(context.Context, events.Mail) (uint64, error)) channel.Channel {
				newest = r.bootWith(ctx, store)
				return webchat.Channel{Store: newest.chats}
			},
			Say: func(n int) bool { return strings.HasPrefix(reader.on(newest).say(fmt.Sprint("m", n), "hello"), "202") },
			Received: func() []string {
				return slices.DeleteFunc(reader.transcript(), func(e string) bool { return strings.HasPrefix(e, "visitor: ") })
			},
		}
	})
}

func TestASeatWritesOnlyToItsOwnVisitors(t *testing.T) {
	withRig(t, "", func(r *rig) {
		support, books := r.company.Roles[0], r.company.Roles[3]
		for to, want := range map[string]bool{
			"web:support:user:42": true, "web:support:user:a:b": true, "web:support:visitor:ab": true,
			"web:sales:user:42": false, "web:support:admin:42": false, "web:support:user:": false, "web:kim": false, "web:support:user:a/b": false,
		} {
			if got := (webchat.Channel{}).Audience(support, to) != ""; got != want {
				t.Errorf("%s: %t", to, got)
			}
		}
		if (webchat.Channel{}).Audience(books, "web:books:user:42") != "" {
			t.Error("a seat without a chat posts to one")
		}
	})
}

func TestALongReplyArrivesWhole(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n := r.boot()
		b := n.visit("192.0.2.1")
		b.say("m", "hi")
		c, reply := webchat.Channel{Store: n.chats}, "x"+strings.Repeat("é", 70_000)+strings.Repeat("\x01", 200_000)+"\nend"
		for i, part := range c.Split(reply) {
			must(c.Send(n.ctx, channel.Post{Seat: "support", ID: "m", Part: i, To: r.stored()[0].Sender, Text: part}))
		}
		if got := strings.ReplaceAll(strings.Join(b.transcript()[1:], ""), "agent: ", ""); got != reply {
			t.Errorf("%d bytes of %d arrived", len(got), len(reply))
		}
	})
}
