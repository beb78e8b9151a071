package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// propose starts a job for some mail, and returns the work that its launch gets. The rig then calls that job the first issue's.
func (d *keepingDesk) propose(id, sender, conversation string) string {
	d.t.Helper()
	mail := events.Mail{
		Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned,
		Conversation: conversation, Sender: sender, Data: []byte(`{"text":"Update it."}`),
	}
	if _, err := d.Op.Send(d.t.Context(), mail); err != nil {
		d.t.Fatal(err)
	}

	d.jobs[firstIssue] = strings.TrimSuffix(d.completion(id).Next, ".finished")
	d.Advance(10 * time.Second)

	return string(d.current().Checkpoint)
}

func TestTheNextProposalStartsFromTheFailedOne(t *testing.T) {
	for name, conversation := range map[string]string{"in a conversation": "deps", "without one": ""} {
		t.Run(name, func(t *testing.T) {
			atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
				d.revise("poll: 5s", "poll: 5s, propose: true")
				d.cancel()
				d.propose("t1", "chat:kim", conversation)
				d.save(1, earlyWork)
				d.fail()

				conversation := d.job(firstIssue).Conversation
				if got := d.propose("t2", "chat:lee", conversation); got != "" {
					t.Errorf("another sender got %q", got)
				}
				d.cancel()

				d.propose("t3", "chat:kim", conversation)
				d.expectRetry(d.current(), "main", earlyWork, "")
				d.expectRetry(d.retryAfter(d.dropSandbox), "main", earlyWork, "")
				d.fix()
				d.expectForge("", 1)
				if head := d.remote.Head("refs/heads/tenure/dev/" + d.jobs[firstIssue]); head != "main+fix" {
					t.Errorf("the job's branch is at %q", head)
				}
				if got := d.propose("t4", "chat:kim", conversation); got != "" {
					t.Errorf("the job after the push got %q", got)
				}

				d.erase(`sender: "chat:kim"`)
				d.Until(d.shop().erased)
				d.expectStored(earlyWork, false)
			})
		})
	}
}
