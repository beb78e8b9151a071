package broker_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// TestPurgeOfAWildcard proves that mail which somebody sent to a subject with a wildcard in
// it can be removed, and that this removes nobody else's.
func TestPurgeOfAWildcard(t *testing.T) {
	b := natstest.R1(t)
	store := b.Store(0)
	nc := dial(t, b.Server(0).NodeURL())
	for _, handle := range []string{"dev", "*", "ops", "*", "\x01Ä$"} {
		if _, err := nc.Request(store.Subjects().Mail(handle, events.Inbox), []byte("{}"), 10*time.Second); err != nil {
			t.Fatalf("mail to %q: %v", handle, err)
		}
	}
	mail := broker.NewMailboxes(store)
	for _, handle := range []string{"*", "\x01Ä$"} {
		if err := mail.Purge(t.Context(), handle, events.Inbox, 1<<40); err != nil {
			t.Errorf("purge of %q: %v", handle, err)
		}
	}
	left, err := mail.Waiting(t.Context(), events.Inbox)
	if err != nil || len(left) != 2 || left["dev"] != 1 || left["ops"] != 1 {
		t.Errorf("left are %v, %v; want the mail of dev and ops", left, err)
	}
}
