package subprocess_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// TestRemove: also folders that their owner may not write to or read go. Only root could remove them as they are.
func TestRemove(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "tmp")
	if err := os.MkdirAll(filepath.Join(dir, "cache", "module", "sources"), 0o700); err != nil {
		t.Fatal(err)
	}
	elsewhere := t.TempDir()
	if err := os.Symlink(elsewhere, filepath.Join(dir, "cache", "link")); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(elsewhere, 0o500); err != nil {
		t.Fatal(err)
	}
	for _, closed := range []struct {
		path string
		mode os.FileMode
	}{{"cache/module", 0}, {"cache", 0o555}, {".", 0}} {
		if err := os.Chmod(filepath.Join(dir, closed.path), closed.mode); err != nil {
			t.Fatal(err)
		}
	}
	subprocess.Remove(dir)
	if _, err := os.Lstat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("it is there: %v", err)
	}
	if info, err := os.Stat(elsewhere); err != nil || info.Mode().Perm() != 0o500 {
		t.Errorf("what a link leads to has changed: %v, %v", info, err)
	}
}
