package fleettest

import (
	"errors"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// Unmade fails the test if anything of the seat's mailbox was made.
func Unmade(t *testing.T, store broker.Store, handle string) {
	t.Helper()
	subjects := store.Subjects()
	for st, subject := range map[events.Stream]string{
		events.StreamFleet: subjects.MailboxRecord(handle), events.StreamCursor: subjects.Cursor(handle, events.Inbox),
	} {
		if _, err := store.Stream(st).Last(t.Context(), subject); !errors.Is(err, events.ErrNotFound) {
			t.Errorf("%s has something of the mailbox of %s: %v", st, handle, err)
		}
	}
}
