package node_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
)

// withRoleKeys runs a test on a seat with further keys, both with one turn at a time and with lanes.
func withRoleKeys(t *testing.T, keys string, test func(*testing.T, *frontDesk)) {
	t.Parallel()
	t.Run("serial", func(t *testing.T) { atFrontDesk(t, keys, test) })
	t.Run("lanes", func(t *testing.T) { atFrontDesk(t, keys+"    concurrency: 4\n", test) })
}

func TestPeopleHearOfACapOnce(t *testing.T) {
	const capped = "    budget: {turns: {day: 1}}\n"
	withRoleKeys(t, capped, func(t *testing.T, d *frontDesk) {
		delayed := channel.Notice(channel.KindDelayed)
		first := d.slack.Say(t.Context(), "U1", "C1", "", "one")
		d.notify("C1", first, "app_mention")
		second := d.mention("U2", "C2", "", "two")
		d.mention("U2", "C2", second, "three")
		d.notify("C1", first, "app_mention") // a repeat of what was answered
		d.Advance(3 * time.Second)
		d.expectPosts("C2", second, delayed)
		d.failOver()
		third := d.mention("U3", "C3", "", "four")
		d.Advance(5 * time.Second)
		d.node.apply(t, []byte(strings.Replace(d.doc, capped, "", 1)))
		d.Advance(10 * time.Second)
		d.expectPosts("C1", first.TS, "re: one")
		d.expectPosts("C2", second, delayed, "re: three")
		d.expectPosts("C3", third, delayed, "re: four")
	})
}

func TestPeopleHearOfALongPause(t *testing.T) {
	atBothDesks(t, func(_ *testing.T, d *frontDesk) {
		d.graphql(`mutation {pauseSeat(handle: "support", reason: "a test") {__typename}}`, "")
		d.Advance(time.Second) // until the holder has heard of it
		thread := d.mention("U1", "C1", "", "hi")
		d.Advance(30 * time.Second)
		d.expectPosts("C1", thread)
		d.Advance(40 * time.Second)
		d.graphql(`mutation {resumeSeat(handle: "support", reason: "a test") {__typename}}`, "")
		d.Advance(5 * time.Second)
		d.expectPosts("C1", thread, channel.Notice(channel.KindDelayed), "re: hi")
	})
}

func TestDirectMessagesAreOneConversation(t *testing.T) {
	withRoleKeys(t, "    memory: {scope: conversation}\n", func(t *testing.T, d *frontDesk) {
		for _, m := range [][3]string{{"U1", "D1", "posters"}, {"U1", "D1", "A2"}, {"U2", "D2", "open?"}, {"UADA", "D3", "ask ada"}, {"UADA", "D3", "yes"}} {
			d.notify(m[1], d.slack.Say(t.Context(), m[0], m[1], "", m[2]), "message")
		}
		d.expectPosts("D1", "", "re: posters", "re: A2")
		d.expectPosts("D3", "", slackNotice, "re: yes")
		ran := d.ran()
		if ran[0].Events[0].Conversation != ran[1].Events[0].Conversation || ran[1].Events[0].Conversation == ran[2].Events[0].Conversation ||
			!strings.Contains(string(ran[1].Thread), `"re: posters"`) || strings.Contains(string(ran[2].Thread), "posters") {
			t.Errorf("the turns saw %s and %s", ran[1].Thread, ran[2].Thread)
		}
	})
}

// TestSocketModeOnTwoNodes: Slack may give an event to either connection, or to both.
func TestSocketModeOnTwoNodes(t *testing.T) {
	atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
		holder := d.node
		holder.apply(t, []byte(strings.Replace(d.doc, "signing_secret:", "app_token:", 1)))
		d.boot(nil, "BOT", "signing")
		d.Until(func() bool { return len(d.slack.Links()) == 2 })
		ask := func(text string) {
			m := d.slack.Say(t.Context(), "U1", "C1", "", text)
			for _, l := range d.slack.Links() {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				if !l.Push(ctx, slacktest.Event("app_mention", "C1", m)) {
					t.Errorf("%q was not acknowledged", text)
				}
				cancel()
			}
			d.Advance(time.Minute)
			d.expectPosts("C1", m.TS, "re: "+text)
		}
		ask("both")
		holder.twin.Kill()
		d.Until(func() bool { return len(d.slack.Links()) == 1 })
		if ask("one"); len(d.ran()) != 2 {
			t.Errorf("%d turns, want 2", len(d.ran()))
		}
	})
}

// TestReplyWaitsForTheRevisionWithItsChannel: a node that is ahead of the seat's holder has taken the message.
func TestReplyWaitsForTheRevisionWithItsChannel(t *testing.T) {
	withRoleKeys(t, "    placement: {node: n1}\n", func(t *testing.T, d *frontDesk) {
		holder := d.node
		holder.apply(t, []byte(strings.Replace(d.doc, "slack: {", "# slack: {", 1)))
		d.boot(nil, "BOT", "signing")
		d.Advance(time.Minute)
		holder.twin.Conn.Faults.Deafen(true)
		d.node.apply(t, []byte(d.doc))
		d.Advance(time.Second)
		thread := d.mention("U1", "C1", "", "hi")
		if len(d.ran()) != 1 {
			t.Fatalf("%d turns ran on the old revision, want 1", len(d.ran()))
		}
		if readers := d.ran()[0].Briefing.Readers; !strings.Contains(readers, "a chat or an e-mail") {
			t.Errorf("the agent was told %q", readers)
		}
		d.Advance(10 * time.Second) // by now its posture says that it is behind
		d.expectPosts("C1", thread)
		holder.twin.Conn.Faults.Deafen(false)
		d.Advance(10 * time.Second)
		d.expectPosts("C1", thread, "re: hi")
		d.expectEmptyInbox()
	})
}
