package subprocess_test

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// TestClosedFolder: given a folder that this process may not enter, when a program works there or is in it, then the
// error tells whose right is missing.
func TestClosedFolder(t *testing.T) {
	top := t.TempDir()
	closed := filepath.Join(top, "closed")
	if err := os.Mkdir(closed, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(closed, "agent"), []byte("#!/bin/sh\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(closed, 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(closed, 0o700) }) // or it could not be removed
	if os.Geteuid() == 0 {                            // root may enter any folder: this thread gives that up for a while
		if err := os.Chmod(filepath.Dir(top), 0o711); err != nil {
			t.Fatal(err)
		}
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		const stranger = 65534
		if err := unix.Setfsuid(stranger); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = unix.Setfsuid(0) }()
	}
	for want, program := range map[string]subprocess.Program{
		"this node's user has no right to enter its folder " + closed:             {Command: []string{"/bin/sh"}, Dir: closed},
		"permission denied; grant this node's user the right to enter its folder": {Command: []string{filepath.Join(closed, "agent")}},
	} {
		if err := program.Check(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
