package node_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
)

const (
	slackApology = "Sorry, I could not finish this."
	slackNotice  = "I am waiting for a person before I can continue."
)

// atBothDesks runs a test on a seat with one turn at a time, and on one with lanes.
func atBothDesks(t *testing.T, test func(*testing.T, *frontDesk)) {
	t.Parallel()
	t.Run("serial", func(t *testing.T) { atFrontDesk(t, "", test) })
	t.Run("lanes", func(t *testing.T) { atFrontDesk(t, "    concurrency: 4\n", test) })
}

// mention has a person write to the seat. Slack sends both events, and retries one.
func (d *frontDesk) mention(user, channel, thread, text string) (ts string) {
	m := d.slack.Say(d.t.Context(), user, channel, thread, text)
	d.notify(channel, m, "app_mention", "message", "app_mention")
	return m.TS
}

func (d *frontDesk) notify(channel string, m slacktest.Message, kinds ...string) {
	for _, kind := range kinds {
		body := slacktest.Event(kind, channel, m)
		h := slacktest.Sign("signing", body, time.Now())
		h.Set("X-Slack-Retry-Num", "1")
		if got := d.node.Hooks.(*memoryListener).request("POST /slack/support", body, h); !strings.HasPrefix(got, `200 {"id"`) {
			d.t.Fatalf("the event got %s", got)
		}
	}
	d.Advance(2 * time.Second)
}

func (d *frontDesk) expectPosts(channel, thread string, want ...string) {
	d.t.Helper()
	var got []string
	for _, m := range d.slack.Posts(d.t.Context(), "U1", channel, thread) {
		got = append(got, m.Text)
	}
	if !slices.Equal(got, want) {
		d.t.Errorf("%s has the posts %q, want %q", channel, got, want)
	}
}

func (d *frontDesk) expectEmptyInbox() {
	d.t.Helper()
	d.graphql(`{waitingMail(handle: "support") {edges {node {position}}}}`, `"edges":\[\]`)
}

// TestSlackReplySurvivesItsNode kills the holder after each step of posting: one turn, one post.
func TestSlackReplySurvivesItsNode(t *testing.T) {
	drop := func(d *frontDesk, st events.Stream, filter string) {
		d.node.twin.Conn.Faults.DropWrite(st, d.Subjects.Prefix()+filter, 10_000)
	}
	for step, stall := range map[string]func(*frontDesk){
		"completed": func(d *frontDesk) { drop(d, events.StreamWork, ".work.support.reply.>") },
		"attempted": func(d *frontDesk) { d.slack.Inject("chat.postMessage", "C1", slacktest.Hang, slacktest.RateLimit(3)) },
		"limited": func(d *frontDesk) {
			d.slack.Inject("chat.postMessage", "C1", slacktest.RateLimit(9), slacktest.LoseResponse)
		},
		"posted": func(d *frontDesk) { drop(d, events.StreamWork, ".work.support.reply.*.2") },
		"recorded": func(d *frontDesk) {
			d.slack.Inject("chat.postMessage", "C1", func(w http.ResponseWriter, _ *http.Request, pass func() []byte) {
				drop(d, events.StreamCursor, ".cursor.>")
				w.Write(pass())
			})
		},
	} {
		t.Run(step, func(t *testing.T) {
			atBothDesks(t, func(t *testing.T, d *frontDesk) {
				stall(d)
				ts := d.mention("U1", "C1", "", "hi <!channel>")
				d.failOver()
				d.Advance(45 * time.Second)
				d.expectPosts("C1", ts, "re: hi <\u200b!channel>")
				d.expectEmptyInbox()
				if len(d.ran()) != 1 {
					t.Errorf("%d turns, want 1", len(d.ran()))
				}
			})
		})
	}
}

func TestSlackPostDelaysOnlyItsConversation(t *testing.T) {
	atBothDesks(t, func(t *testing.T, d *frontDesk) {
		d.slack.Inject("chat.postMessage", "C1", slacktest.Hang)
		d.slack.Inject("conversations.replies", "C1", slacktest.Refuse("missing_scope"))
		first := d.mention("U1", "C1", "", "one")
		d.mention("U1", "C1", first, "two")
		d.expectPosts("C1", d.mention("U1", "C1", "", "other"), "re: other")
		d.expectPosts("C1", first)
		d.Advance(30 * time.Second)
		d.expectPosts("C1", first, "re: one", "re: two")
		if ran := d.ran(); ran[0].Thread != nil || d.node.logs.Count("chat_thread_unread") != 1 || !strings.Contains(string(ran[2].Thread), `"text":"re: one","own":true`) {
			t.Errorf("the turns saw %s and %s", ran[0].Thread, ran[2].Thread)
		}

		d.slack.Inject("chat.postMessage", "C2", slacktest.Refuse("not_in_channel"))
		d.expectPosts("C2", d.mention("U1", "C2", "", "hi"))
		d.graphql(`{seat(handle: "support") {lastError {why}}}`, "not_in_channel")
		d.expectEmptyInbox()
	})
}

// TestAnsweredInThread: B answers the thread, the seat moves, and only then A's event comes. A is skipped, unless a bound kept B's
// turn from seeing it (K2).
func TestAnsweredInThread(t *testing.T) {
	for name, c := range map[string]struct {
		between int
		posts   []string
	}{"shown": {0, []string{"re: B"}}, "dropped": {50, []string{"re: B", "re: A"}}} {
		t.Run(name, func(t *testing.T) {
			atBothDesks(t, func(t *testing.T, d *frontDesk) {
				a := d.slack.Say(t.Context(), "U1", "C1", "", "A")
				for range c.between {
					d.slack.Say(t.Context(), "U2", "C1", a.TS, "chatter")
				}
				late := d.slack.Say(t.Context(), "U2", "C1", a.TS, "its event is late")
				d.mention("U1", "C1", a.TS, "B")
				d.notify("C1", late, "app_mention") // new mail, which the holder looks up in its own view
				d.failOver()
				d.notify("C1", a, "app_mention")
				d.Advance(30 * time.Second)
				d.expectPosts("C1", a.TS, c.posts...)
				d.expectEmptyInbox()
				if got := d.node.logs.Count("turn_trigger_skipped .*answered_in_thread"); got != 2-len(c.posts) {
					t.Errorf("the new holder skipped %d messages", got)
				}
			})
		})
	}
}

// TestSlackThroughQuestionsAndJobs: only the turn that ends the work posts a reply.
func TestSlackThroughQuestionsAndJobs(t *testing.T) {
	atBothDesks(t, func(t *testing.T, d *frontDesk) {
		d.unapproved(func() { d.expectPosts("C1", d.mention("U1", "C1", "", "ask store"), "re: in stock") })
		d.expectPosts("C2", d.mention("U1", "C2", "", "panic"), slackApology)

		question := d.mention("U1", "C3", "", "ask ada")
		d.failOver()
		d.mention("U1", "C3", question, "not Ada")
		d.mention("UADA", "C3", question, "yes")
		d.expectPosts("C3", question, slackNotice, "re: not Ada", "re: yes")

		approval := d.mention("U1", "C4", "", "send")
		d.mention("UADA", "C4", approval, "approve")
		d.decide("cancelJob(id: %q)") // it still waits
		d.Advance(2 * time.Second)
		d.expectPosts("C4", approval, slackNotice, "re: approve", slackApology)

		removed := d.mention("U1", "C5", "", "ask ada")
		d.node.apply(t, []byte(frontDeskColleagues))
		d.Until(func() bool {
			_, err := d.node.Operator().Operate(t.Context(), operation.Act{Actor: "ops", Reason: "gone"}, operation.RetireMailbox{Handle: "support", Now: true})
			return err == nil
		})
		d.expectPosts("C5", removed, slackNotice, slackApology)
	})
}

func TestDroppedSlackMailGetsAnApology(t *testing.T) {
	atBothDesks(t, func(t *testing.T, d *frontDesk) {
		m := d.slack.Say(t.Context(), "U1", "C1", "", "fail")
		d.notify("C1", m, "app_mention")
		position := d.graphql(`{waitingMail(handle: "support") {edges {node {position}}}}`, `"position":("\d+")`)[1]
		d.graphql(`mutation {dropWaiting(handle: "support", positions: `+position+`, reason: "hopeless") {__typename}}`, "")
		d.Advance(5 * time.Second)
		d.expectPosts("C1", m.TS, slackApology)
	})
}

func TestNodeWithoutTheSlackToken(t *testing.T) {
	atBothDesks(t, func(t *testing.T, d *frontDesk) {
		d.node.stop()
		d.boot(nil, "signing")
		d.mention("U1", "C1", "", "hi") // it accepts events all the same
		if d.Advance(20 * time.Second); len(d.ran()) > 0 || d.node.logs.Count(`seat_acquire_failed .*BOT`) == 0 {
			t.Errorf("the node holds %v", d.node.Host().Held())
		}
	})
}

func TestSeatAtACapFailsOnlyOnceItsMailIsParked(t *testing.T) {
	atBothDesks(t, func(_ *testing.T, d *frontDesk) {
		const failing = `{seats(filter: {failing: true}) {edges {node {handle}}}}`
		thread := d.mention("U1", "C1", "", "overspend")
		d.graphql(failing, `"edges":\[\]`)
		d.expectPosts("C1", thread)
		d.Advance(25 * time.Second)
		d.graphql(failing, "support")
		d.expectPosts("C1", thread, slackApology)
	})
}

func TestPostsWithoutAnAttemptSetTheLastError(t *testing.T) {
	atBothDesks(t, func(_ *testing.T, d *frontDesk) {
		const lastError = `{seat(handle: "support") {lastError {state why mailSequence}}}`
		d.slack.Inject("chat.postMessage", "C1", slacktest.Refuse("not_in_channel"))
		d.expectPosts("C1", d.mention("U1", "C1", "", "ask ada"))
		d.graphql(lastError, `"SETTLED".*not_in_channel","mailSequence":null`)

		d.slack.Inject("chat.postMessage", "C1", slacktest.Refuse("is_archived"))
		d.decide(`answerJob(id: %q, text: "yes")`)
		d.Advance(5 * time.Second)
		d.failOver()
		d.graphql(lastError, "is_archived")

		d.slack.Inject("chat.postMessage", "C2", slacktest.Refuse("channel_not_found"))
		d.notify("C2", d.slack.Say(t.Context(), "U1", "C2", "", "overspend"), "app_mention") // it is parked, with an apology
		d.Advance(time.Minute)
		d.graphql(lastError, `channel_not_found","mailSequence":"`)

		d.expectPosts("C3", d.mention("U1", "C3", "", "hi"), "re: hi")
		d.graphql(lastError, `"NONE"`)
	})
}
