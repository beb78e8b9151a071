package node_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

// The index would otherwise find what was said after the backup.
func TestARestoreDiscardsTheIndexOfConversationsOnce(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		store, index := seattest.New(t, time.Minute).Conn, filepath.Join(dir, "conversations")
		empty := func(func(events.Message) error) error { return nil }
		if err := store.Load(t.Context(), broker.Restoration{ID: "1"}, events.StreamWork, time.Now(), empty); err != nil {
			t.Fatal(err)
		}
		for _, kept := range []bool{false, true} {
			if err := errors.Join(os.MkdirAll(index, 0o700), node.AdoptRestore(t.Context(), store, dir)); err != nil {
				t.Fatal(err)
			}
			if _, err := os.Stat(index); (err == nil) != kept {
				t.Errorf("the index is to be kept: %t; %v", kept, err)
			}
		}
	})
}
