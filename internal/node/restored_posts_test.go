package node_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// stallPosts keeps a node from recording attempts, and so from posting.
func stallPosts(f *seattest.Fleet, h *hosted) {
	h.twin.Conn.Faults.DropWrite(events.StreamWork, f.Subjects.Prefix()+".work.*.reply.>", 1_000_000)
}

// auditedBackup returns a backup of the node's fleet, whose history must pass the audit.
func auditedBackup(t *testing.T, h *hosted) []byte {
	t.Helper()
	var file bytes.Buffer
	if err := h.Backup(t.Context(), &file, "ada"); err != nil {
		t.Fatal(err)
	}

	verified, err := backup.Verify(bytes.NewReader(file.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	if !verified.Audit.OK() {
		t.Errorf("the audit says %v", verified.Audit.Violations)
	}

	return file.Bytes()
}

// restore replaces the fleet by that of a backup, and lets it work for two minutes.
func (d *frontDesk) restore(file []byte) {
	d.node.twin.Kill()
	d.Advance(time.Minute)
	d.moveTo(restoredFrom(d.t, file))
}

func (d *frontDesk) moveTo(f *seattest.Fleet) {
	d.Fleet = f
	d.boot(nil, "BOT", "signing")
	d.Until(func() bool { return d.node.held() == 2 })
	d.Advance(2 * time.Minute)
}

func TestARestoredFleetPostsToSlackOnce(t *testing.T) {
	t.Parallel()
	const mutation = `mutation {%s(handle: "support", conversation: %q%s) {__typename}}`

	// Each case calls stall before its last post is due, and returns the thread.
	for name, c := range map[string]struct {
		begin func(d *frontDesk, stall func()) (thread string)
		want  []string
	}{
		"a turn's reply": {want: []string{"re: hi"}, begin: func(d *frontDesk, stall func()) string {
			stall()
			return d.mention("U1", "C1", "", "hi")
		}},
		"a job's notice": {want: []string{slackNotice}, begin: func(d *frontDesk, stall func()) string {
			stall()
			return d.mention("U1", "C1", "", "ask ada")
		}},
		"a job's reply": {want: []string{slackNotice, "re: yes"}, begin: func(d *frontDesk, stall func()) string {
			ts := d.mention("U1", "C1", "", "ask ada")
			stall()
			d.decide(`answerJob(id: %q, text: "yes")`)

			return ts
		}},
		"a person's reply": {want: []string{"re: hi", "ops writes:\n\nI am here"}, begin: func(d *frontDesk, stall func()) string {
			ts := d.mention("U1", "C1", "", "hi")
			key := d.ran()[0].Events[0].Conversation
			d.graphql(fmt.Sprintf(mutation, "takeConversation", key, ""), "Accepted")
			stall()
			d.graphql(fmt.Sprintf(mutation, "replyToConversation", key, `, text: "I am here"`), "Accepted")

			return ts
		}},
	} {
		for _, posted := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s/posted=%t", name, posted), func(t *testing.T) {
				atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
					thread := c.begin(d, func() { stallPosts(d.Fleet, d.node) })
					d.Advance(5 * time.Second)
					file := auditedBackup(t, d.node)
					d.expectPosts("C1", thread, c.want[:len(c.want)-1]...)

					if posted {
						d.failOver()
						d.Advance(time.Minute)
						d.expectPosts("C1", thread, c.want...)
					}

					d.restore(file)
					d.expectPosts("C1", thread, c.want...)
					d.expectEmptyInbox()
					auditedBackup(t, d.node)
				})
			})
		}
	}
}

// No turn has written this apology. Its mail is open in the backup, and is not parked if the restore has the archive.
func TestARestoredFleetApologizesOnce(t *testing.T) {
	atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
		stallPosts(d.Fleet, d.node)
		m := d.slack.Say(t.Context(), "U1", "C1", "", "fail")
		d.notify("C1", m, "app_mention")
		position := d.graphql(`{waitingMail(handle: "support") {edges {node {position}}}}`, `"position":("\d+")`)[1]
		d.graphql(`mutation {dropWaiting(handle: "support", positions: `+position+`, reason: "hopeless") {__typename}}`, "")
		d.Advance(5 * time.Second)

		file := auditedBackup(t, d.node)
		d.failOver()
		d.Advance(time.Minute)
		d.expectPosts("C1", m.TS, slackApology)

		verified, err := backup.Verify(bytes.NewReader(file))
		if err != nil {
			t.Fatal(err)
		}
		plan, err := verified.Plan(seattest.Prefix, "fire", 0, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		plan.StoppedAt = plan.TakenAt // so nothing is parked
		plan.LostUntil = time.Now()
		f := newFleet(t)
		if err := plan.Load(t.Context(), bytes.NewReader(file), f.Conn, ""); err != nil {
			t.Fatal(err)
		}

		d.node.twin.Kill()
		d.moveTo(f)
		d.expectPosts("C1", m.TS, slackApology)
		d.expectEmptyInbox()
	})
}

// The answer makes the restored job stuck, and so gives it a time after the restore, while it still owes its notice.
func TestARestoredJobThatChangesPostsItsNoticeOnce(t *testing.T) {
	atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
		stallPosts(d.Fleet, d.node)
		thread := d.mention("U1", "C1", "", "ask ada")
		file := auditedBackup(t, d.node)
		d.failOver()
		d.Advance(time.Minute)

		d.node.twin.Kill()
		d.Fleet = restoredFrom(t, file)
		d.boot(nil, "BOT", "signing")
		stallPosts(d.Fleet, d.node)
		d.Until(func() bool { return d.node.held() == 2 })
		d.decide(`answerJob(id: %q, text: "yes")`)
		d.Advance(5 * time.Second)

		d.failOver()
		d.Advance(time.Minute)
		d.expectPosts("C1", thread, slackNotice)
	})
}

func TestARestoredReplyIsPostedIfSlackRefusesTheSearch(t *testing.T) {
	atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
		stallPosts(d.Fleet, d.node)
		thread := d.mention("U1", "C1", "", "hi")
		file := auditedBackup(t, d.node)

		d.slack.Inject("conversations.replies", "C1", slacktest.Refuse("missing_scope"))
		d.restore(file)
		d.expectPosts("C1", thread, "re: hi")
		if d.node.logs.Count("chat_reply_may_double") != 1 {
			t.Error("the node log does not warn of a copy")
		}
	})
}

// The person who replays the mail wants its new reply, which may differ from that of the lost fleet.
func TestAReplyThatIsWrittenAfterARestoreIsPosted(t *testing.T) {
	atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
		thread := d.mention("U1", "C1", "", "slow")
		file := auditedBackup(t, d.node)
		d.Advance(time.Minute)

		d.restore(file)
		d.graphql(`mutation {replayParked(handle: "support", reason: "a test") {__typename}}`, "Accepted")
		d.Advance(time.Minute)
		d.expectPosts("C1", thread, "re: slow", "re: slow")
	})
}

// The restore comes more than a day later, so the comment is far older than the first try of the restored fleet.
func TestARestoredFleetCommentsOnce(t *testing.T) {
	t.Parallel()
	for _, posted := range []bool{true, false} {
		t.Run(fmt.Sprint("posted=", posted), func(t *testing.T) {
			atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
				expectReplies := func(want int) {
					t.Helper()
					d.hub.Do(func() {
						if got := strings.Count(fmt.Sprint(d.issue.Comments), "exited with code 1"); got != want {
							t.Errorf("the issue has %d replies, want %d: %v", got, want, d.issue.Comments)
						}
					})
				}

				stallPosts(d.Fleet, d.node)
				d.exit(firstIssue, sandbox.Status{ExitCode: 1})
				d.Until(func() bool { return d.job(firstIssue).State == events.JobEnded })
				file := auditedBackup(t, d.node)
				expectReplies(0)

				if posted {
					d.node.twin.Kill()
					d.join("a", "0")
					d.Advance(time.Minute)
					expectReplies(1)
				}

				for _, h := range d.nodes {
					h.twin.Kill()
				}
				d.Advance(25 * time.Hour)
				d.Fleet = restoredFrom(t, file)
				d.node = d.join("a", "0")
				d.Advance(3 * time.Minute)
				expectReplies(1)
				auditedBackup(t, d.node)
			})
		})
	}
}

func TestARestoredFleetSendsACardOnce(t *testing.T) {
	inNoticeShop(t, func(t *testing.T, s *noticeShop) {
		stallPosts(s.Fleet, s.nodes["a"])
		s.customerWrites("c", "Refund A-17")
		s.Advance(10 * time.Second)
		file := auditedBackup(t, s.nodes["a"])
		s.restart("a")
		card, _ := s.await("ada", 1)
		s.press("UADA", card, "deny")
		s.Until(func() bool { return !strings.Contains(s.cards("UADA")[0], "button") })

		s.nodes["a"].stop()
		s.nodes["b"].stop()
		clear(s.nodes)
		s.Fleet = restoredFrom(t, file)
		s.restart("a")
		s.restart("b")

		s.Until(func() bool { return s.nodes["a"].logs.Count("notice_sent person=ada via=slack") > 0 })
		if cards := s.cards("UADA"); len(cards) != 1 {
			t.Errorf("ada has %d cards, want 1", len(cards))
		}

		s.Advance(time.Minute)
		s.expect(s.cards("UADA")[0], "button", "!Denied") // her decision is lost
	})
}
