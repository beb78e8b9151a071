package e2e_test

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// sendOnceKnown sends mail by a node until that node knows the seat, and fails the
// test when it is refused in any other way.
func (p *running) sendOnceKnown(handle, id string, more ...string) (got completionJSON) {
	p.t.Helper()
	args := append([]string{"send", handle, "--id", id, "-o", "json"}, more...)
	fleettest.Eventually(p.t, 20*time.Second, "the node knows "+handle, func() bool {
		_, errs, code := p.tenure("send", handle, "--id", id)
		if code != exitcode.Fine && (code != exitcode.Failed || !strings.Contains(errs, "the company has no seat") && !strings.Contains(errs, "there is no company yet")) {
			p.t.Fatalf("send: exit %d, %s", code, errs)
		}
		return code == exitcode.Fine
	})
	p.must(&got, args...)
	return got
}

// TestCase2RevisionBeforeItsMailbox: on a fleet of processes a revision adds a seat
// while two nodes that would make its mailbox are stopped, and the third cannot.
// Who sends before it gets a clear error; mail that is sent right behind it,
// through that third node and by a plain publish, is kept; sent again under the
// same ids, through other nodes, once the mailbox is there, each is worked on once
// (case 2, U1, R2).
func TestCase2RevisionBeforeItsMailbox(t *testing.T) {
	t.Parallel()
	brokers := natstest.R1(t)
	lasting := brokers.Config()
	lasting.LeaseTTL = 45 * time.Second // the fleet's is that of whoever makes the streams
	store, url := brokers.StoreWith(0, lasting), brokers.Server(0).NodeURL()
	work := fleettest.NewEffects(t, fleettest.EffectScript)
	first, late := work.Company(3), fleettest.SeatName(3)
	a, b, c := startFleetNode(t, "a", url, first), startFleetNode(t, "b", url, first), startFleetNode(t, "c", url, first)
	c.must(nil, "send", fleettest.SeatName(0), "--id", "warm", "--wait=2m")
	client, err := nats.Connect(brokers.Server(0).ClientURL(), nats.Timeout(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	publish := func(id string) {
		t.Helper()
		m := nats.NewMsg(store.Subjects().Mail(late, events.Inbox))
		m.Data = []byte(`{}`)
		m.Header.Set("ce-id", id)
		m.Header.Set("ce-type", events.TaskAssigned)
		if ack, err := client.RequestMsg(m, time.Minute); err != nil || !strings.Contains(string(ack.Data), `"stream":"CREWLET_MAIL"`) {
			t.Fatalf("publish %s: %v", id, err)
		}
	}

	if _, errs, code := c.tenure("send", late, "--id", "too-early"); code != exitcode.Failed || !strings.Contains(errs, "the company has no seat") {
		t.Errorf("mail before the revision: exit %d, %s", code, errs)
	}
	a.Signal(syscall.SIGSTOP)
	b.Signal(syscall.SIGSTOP)
	allow, mark := brokers.RefuseBatches(t, events.StreamCursor), c.mark()
	c.must(nil, "company", "apply", work.Company(4), "--reason", "one more seat")
	publish("published")
	c.sendOnceKnown(late, "sent")
	c.awaitFrom(mark, 20*time.Second, `msg=seat_mailbox_unregistered .*seat=`+late)
	fleettest.Unmade(t, store, late)
	subject := store.Subjects().Mail(late, events.Inbox)
	if kept, err := store.Stream(events.StreamMail).Subjects(t.Context(), subject); err != nil || kept[subject] < 2 {
		t.Errorf("%d mails are kept: %v", kept[subject], err)
	}

	a.Signal(syscall.SIGCONT)
	b.Signal(syscall.SIGCONT)
	allow()
	publish("published")
	for _, from := range []*running{a, b, c} {
		for _, id := range []string{"sent", "published"} {
			got := from.sendOnceKnown(late, id, "--wait=2m")
			if got.Completion == nil || got.Completion.Outcome != "done" {
				t.Errorf("%s again: %+v", id, got.Completion)
			}
		}
	}
	done := work.Done()
	for _, id := range []string{"sent", "published"} {
		if n := len(done[id]); n != 1 {
			t.Errorf("%s was worked on %d times, want once: %+v", id, n, done[id])
		}
	}
	if len(done["too-early"]) > 0 {
		t.Error("mail that was refused was worked on")
	}
	c.must(nil, "audit")
}
