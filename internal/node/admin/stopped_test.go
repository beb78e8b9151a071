package admin_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node/admin"
)

// TestDrainOfAStoppedNode: a command that comes while its node stops is not waited for.
func TestDrainOfAStoppedNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		if err := admin.DrainStopped(t.Context()); !errors.Is(err, events.ErrUnavailable) {
			t.Errorf("got %v", err)
		}
	})
}
