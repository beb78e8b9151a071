package graph_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/fleet/level"
	"github.com/seat-tenure/tenure/internal/work/flags"
)

type flagsAtLevel int

func (l flagsAtLevel) Level() int { return int(l) }
func (l flagsAtLevel) Require(_ context.Context, needs int, what string) error {
	return level.Check(what, needs, int(l))
}

func (d *desk) keepFlags(fleet int) {
	if err := broker.CreateStreams(d.t.Context(), d.fleet.Conn, fleet); err != nil {
		d.t.Fatal(err)
	}
	d.deps.Flags = &flags.Store{Broker: d.fleet.Conn, Fleet: flagsAtLevel(fleet)}
}

func flagReply(mail, note string) string {
	return fmt.Sprintf(`mutation { flagReply(handle: "ada", eventId: %q, note: %q) { eventId kind note by } }`, mail, note)
}

func flagged(args string) string {
	return `{ flaggedConversations(first: 10 ` + args + `) { edges { node { conversation } } } }`
}

func TestFlags(t *testing.T) {
	atDesk(t, "a note and a mark", "operate", func(d *desk) {
		d.keepFlags(level.Four)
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
		d.keepFlags(level.Four)
		d.wait(mailIn("c", "waits"))
		d.complete(mailIn("c", "empty"), "")
		d.complete(mailIn("c", "failed"), "half", func(c *events.TurnCompleted) { c.Outcome, c.Why, c.Reply = events.OutcomeFailed, "it broke", nil })
		d.complete(mailIn("c", "person"), "hello", func(c *events.TurnCompleted) { c.Detail.Type = events.PersonReplied })
		for _, mail := range []string{"unknown", "waits", "empty", "failed", "person"} {
			d.want(flagReply(mail, "rude"), `"refusal":"unknown_reply"`)
		}
		d.complete(mailIn("c", "m"), "hello")
		d.want(flagReply("m", " "), `it is empty`)
		d.want(flagReply("m", strings.Repeat("x", 2001)), `write at most 2000`)
		d.want(ofC(`flags { kind }`), `"flags":\[\]`)
	})
	atDesk(t, "a turn with two mails has one note", "operate", func(d *desk) {
		d.keepFlags(level.Four)
		for _, id := range []string{"m1", "m2"} {
			d.complete(mailIn("c", id), "hello", func(c *events.TurnCompleted) { c.EventIDs = []string{"m1", "m2"} })
		}
		d.want(flagReply("m1", "rude"), `"eventId":"m2"`)
		d.want(`mutation { unflagReply(handle: "ada", eventId: "m1") }`, `"unflagReply":true`)
	})
	atDesk(t, "a turn of which only the record is kept", "operate", func(d *desk) {
		d.keepFlags(level.Four)
		d.record(mailIn("c", "old"))
		d.records.all[0].Steps[1].Output = []byte(`"hello"`)
		d.want(flagReply("old", "rude"), `"eventId":"old"`)
	})
	atDesk(t, "below level 4", "operate", func(d *desk) {
		d.keepFlags(level.Three)
		d.complete(mailIn("c", "m"), "hello")
		d.want(flagReply("m", "rude"), `feature level 4`)
		d.want(flagged(``), `"edges":\[\]`)
	})
	atDesk(t, "a replay", "read", func(d *desk) {
		d.complete(mailIn("c", "m"), "hello")
		d.want(ofC(`flags { kind }`), `"flags":null`)
		d.want(flagged(``), `an export does not have the flags`)
	})
}
