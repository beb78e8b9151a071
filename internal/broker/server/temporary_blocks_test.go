package server_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// leaveTemporaryBlocks puts beside each block the files that a kill during its rewrite can leave, and returns their paths.
func leaveTemporaryBlocks(t *testing.T, dir string) []string {
	t.Helper()

	var left []string
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if stem, ok := strings.CutSuffix(path, ".blk"); ok {
			left = append(left, path+".tmp", stem+".new")
		}

		return err
	})
	if err != nil || len(left) == 0 {
		t.Fatalf("found no blocks: %v", err)
	}

	for _, path := range left {
		if err := os.WriteFile(path, []byte("a customer's words"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	return left
}

func TestStartRemovesTemporaryBlocks(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(testing.TB) *natstest.Brokers{"R1": natstest.R1, "R3": natstest.R3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := start(t)
			store := b.Store(0)
			subject := store.Subjects().Prefix() + ".fleet.company"
			mustAppend(t, store.Stream(events.StreamFleet), write(subject, "{}", nil))

			b.Stop(0)
			left := leaveTemporaryBlocks(t, b.ServerConfig(0).StoreDir)
			deletedLog := filepath.Join(b.ServerConfig(0).StoreDir, "jetstream/$SYS/_js_/.S-R3F-deleted/msgs")
			if err := os.MkdirAll(deletedLog, 0o700); err != nil {
				t.Fatal(err)
			}

			b.Start(0)

			for _, path := range append(left, deletedLog) {
				if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
					t.Errorf("%s is still there: %v", path, err)
				}
			}

			if b.Len() > 1 { // the others would answer for it
				return
			}

			if _, err := b.Store(0).Stream(events.StreamFleet).Next(t.Context(), subject, 1); err != nil {
				t.Errorf("the stored message is lost: %v", err)
			}
		})
	}
}
