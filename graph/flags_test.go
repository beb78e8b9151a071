package graph_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/mail/flags"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

func (d *desk) keepFlags() {
	d.deps.Flags = &flags.Store{Broker: d.fleet.Conn}
}

func flagReply(mail, note string) string {
	return fmt.Sprintf(`mutation { flagReply(handle: "ada", eventId: %q, note: %q) { eventId kind note by } }`, mail, note)
}

func flagged(args string) string {
	return `{ flaggedConversations(first: 10 ` + args + `) { edges { node { conversation } } } }`
}

// readOnce loses all records once a turn has been read whole.
type readOnce struct{ *deskRecords }

func (r readOnce) Work(ctx context.Context, handle, conversation, workKey string) ([]steps.Attempt, error) {
	defer func() { r.all = nil }()
	return r.deskRecords.Work(ctx, handle, conversation, workKey)
}

func TestFlags(t *testing.T) {
	atDesk(t, "a note and a mark", "operate", func(d *desk) {
		d.keepFlags()
		for _, key := range []string{"c", "liked", "plain"} {
			d.complete(mailIn(key, "to-"+key), "hello")
		}
		d.wait(mailIn("open", "waits"))
		for key, kind := range map[string]flags.Kind{"c": flags.Bad, "liked": flags.Good} {
			mark := flags.Flag{Reply: flags.Reply{Seat: "ada", Conversation: key, Mail: "to-" + key}, Kind: kind, At: start}
			if err := d.deps.Flags.Set(d.t.Context(), mark, func(context.Context) (bool, error) { return true, nil }); err != nil {
				d.t.Fatal(err)
			}
		}
		d.want(flagReply("to-c", "rude"), `{"eventId":"to-c","kind":"NOTED","note":"rude","by":"ann"}`)
		d.want(flagReply("to-c", "curt"), `"curt"`)
		d.want(ofC(`flags { kind note by }`), `\[{"kind":"BAD","note":null,"by":null},{"kind":"NOTED","note":"curt","by":"ann"}\]`)
		d.want(flagged(``), `"edges":\[{"node":{"conversation":"c"}}\]`)
		d.want(flagged(`kinds: [GOOD], handle: "ada"`), `"edges":\[{"node":{"conversation":"liked"}}\]`)
		d.want(flagged(`kinds: []`), `write at least one`)
		d.want(flagged(`handle: "*"`), `handle: use 1 to 63`)

		d.want(flagReply("to-plain", "dull"), `"dull"`)
		if got, err := graph.FlaggedMail(d.t.Context(), d.deps, "ada"); err != nil || !slices.Equal(got, []string{"to-plain", "to-c"}) {
			d.t.Errorf("the flagged mail is %q, %v", got, err)
		}
		for _, had := range []string{"true", "false"} {
			d.want(`mutation { unflagReply(handle: "ada", eventId: "to-c") }`, `"unflagReply":`+had)
		}
		d.want(ofC(`flags { kind }`), `\[{"kind":"BAD"}\]`)
	})
	atDesk(t, "only a reply of the agent", "operate", func(d *desk) {
		d.keepFlags()
		before, _ := d.fleet.Conn.Stream(streams.Chats).Info(d.t.Context())
		d.wait(mailIn("c", "waits"))
		d.complete(mailIn("c", "empty"), "")
		d.complete(mailIn("c", "failed"), "half", func(c *events.TurnCompleted) { c.Outcome, c.Why, c.Reply = events.OutcomeFailed, "it broke", nil })
		d.complete(mailIn("c", "person"), "hello", func(c *events.TurnCompleted) { c.Detail.Type = events.PersonReplied })
		d.complete(mailIn("c", "erased"), "hello", func(c *events.TurnCompleted) { c.Erased = true })
		for _, mail := range []string{"unknown", "waits", "empty", "failed", "person", "erased"} {
			d.want(flagReply(mail, "rude"), `"refusal":"unknown_reply"`)
		}
		if info, err := d.fleet.Conn.Stream(streams.Chats).Info(d.t.Context()); err != nil || info.Last != before.Last {
			d.t.Errorf("a refused note was stored: %+v, %v", info, err)
		}
		d.complete(mailIn("c", "m"), "hello")
		d.want(flagReply("m", " "), `it is empty`)
		d.want(flagReply("", "rude"), `eventId: 0 bytes`)
		d.want(`mutation { unflagReply(handle: "*", eventId: "m") }`, `handle: use 1 to 63`)
		d.want(flagReply("m", strings.Repeat("x", 2001)), `write at most 2000`)
		d.want(ofC(`flags { kind }`), `"flags":\[\]`)
	})
	atDesk(t, "a turn with two mails has one note", "operate", func(d *desk) {
		d.keepFlags()
		for _, id := range []string{"m1", "m2"} {
			d.complete(mailIn("c", id), "hello", func(c *events.TurnCompleted) { c.EventIDs = []string{"m1", "m2"} })
		}
		d.want(flagReply("m1", "rude"), `"eventId":"m2"`)
		d.want(`mutation { unflagReply(handle: "ada", eventId: "m1") }`, `"unflagReply":true`)
	})
	atDesk(t, "a turn of which only the record is kept", "operate", func(d *desk) {
		d.keepFlags()
		d.record(mailIn("c", "old"))
		d.records.all[0].Steps[1].Output = []byte(`"hello"`)
		d.want(flagReply("old", "rude"), `"eventId":"old"`)
	})
	atDesk(t, "a reply that is erased meanwhile", "operate", func(d *desk) {
		d.keepFlags()
		d.record(mailIn("c", "old"))
		d.records.all[0].Steps[1].Output = []byte(`"hello"`)
		d.deps.Records = readOnce{d.records}
		d.want(flagReply("old", "rude"), `"refusal":"unknown_reply"`)
		if got, err := graph.FlaggedMail(d.t.Context(), d.deps, "ada"); err != nil || len(got) > 0 {
			d.t.Errorf("the flagged mail is %q, %v", got, err)
		}
	})
	atDesk(t, "an erasure finds the note by its senders", "operate", func(d *desk) {
		d.keepFlags()
		d.complete(mailIn("c", "m"), "hello", func(c *events.TurnCompleted) { c.Detail.From = []string{"site:lee"} })
		d.complete(mailIn("c", "next"), "hello", func(c *events.TurnCompleted) { c.Detail.From = []string{"site:kim"} })
		d.want(flagReply("m", "rude"), `"rude"`)
		if got, err := d.deps.Flags.OfSeat(d.t.Context(), "ada", flags.Noted); err != nil || len(got) != 1 || !slices.Equal(got[0].Senders, []string{"site:lee", "site:kim"}) {
			d.t.Errorf("the notes are %+v, %v", got, err)
		}
	})
	for _, role := range []string{"read", "decide", "operate seats=bob"} {
		atDesk(t, "not by "+role, role, func(d *desk) {
			d.keepFlags()
			d.want(flagReply("m", "rude"), `FORBIDDEN`)
			d.want(`mutation { unflagReply(handle: "ada", eventId: "m") }`, `FORBIDDEN`)
		})
	}
	atDesk(t, "not of other seats", "operate seats=bob", func(d *desk) {
		d.keepFlags()
		d.complete(mailIn("c", "m"), "hello")
		mark := flags.Flag{Reply: flags.Reply{Seat: "ada", Conversation: "c", Mail: "m"}, Kind: flags.Bad, At: start}
		if err := d.deps.Flags.Set(d.t.Context(), mark, func(context.Context) (bool, error) { return true, nil }); err != nil {
			d.t.Fatal(err)
		}
		d.want(flagged(``), `"edges":\[\]`)
		if got, err := graph.FlagsOf(d.t.Context(), d.deps, "*", "c"); err != nil || len(got) > 0 {
			d.t.Errorf("a made-up mailbox has the flags %v, %v", got, err)
		}
	})
	atDesk(t, "not for a token that only sends", "send", func(d *desk) {
		d.want(flagged(``), `flaggedConversations.*FORBIDDEN`)
	})
	atDesk(t, "a replay", "operate", func(d *desk) {
		d.complete(mailIn("c", "m"), "hello")
		d.want(flagReply("m", "rude"), `an export does not have the flags`)
		d.want(flagged(``), `an export does not have the flags`)
		d.want(ofC(`flags { kind }`), `^{"data".*"flags":null`)
	})
	atDesk(t, "without records", "operate", func(d *desk) {
		d.deps.Records = nil
		d.keepFlags()
		d.want(flagReply("unknown", "rude"), `"refusal":"unknown_reply"`)
	})
}
