package broker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/gofrs/flock"
)

// lockRetry is how often a held lock is tried again.
const lockRetry = 100 * time.Millisecond

// Lock holds a data directory for this process. The kernel drops it with the
// process, so the file of a killed process does not block the next one.
type Lock struct{ file *flock.Flock }

// LockedError: another process uses the data directory.
type LockedError struct {
	Dir string
	PID int // 0 when the file does not say
}

func (e *LockedError) Error() string {
	who := "another process"
	if e.PID != 0 {
		who = fmt.Sprintf("process %d", e.PID)
	}
	return fmt.Sprintf("data directory %s is in use by %s; stop it, or give this node a data directory of its own (--data-dir)", e.Dir, who)
}

// LockDir takes dir/LOCK, making dir when it is missing. While another process
// holds it, LockDir waits up to wait for that to stop. Taken before the stores
// are opened and the broker is started, released last
// (docs/design/event-log.md): neither of them keeps a second process out.
func LockDir(ctx context.Context, dir string, wait time.Duration) (*Lock, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("data directory %s cannot be made: %w", dir, err)
	}

	path := filepath.Join(dir, "LOCK")
	file := flock.New(path, flock.SetFlag(os.O_RDWR|os.O_CREATE))
	locked, err := file.TryLock() // also if there is no time to wait
	if err == nil && !locked {
		waiting, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		_, err = file.TryLockContext(waiting, lockRetry)
	}

	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return nil, &LockedError{Dir: dir, PID: holder(path)}
	case errors.Is(err, context.Canceled):
		return nil, fmt.Errorf("lock data directory %s: %w", dir, context.Cause(ctx))
	case err != nil:
		return nil, fmt.Errorf("data directory %s cannot be written to and locked by this user: %w", dir, err)
	}

	if err := os.WriteFile(path, []byte(strconv.Itoa(os.Getpid())+"\n"), 0o600); err != nil {
		_ = file.Close()
		return nil, fmt.Errorf("data directory %s cannot be written to: %w", dir, err)
	}

	return &Lock{file}, nil
}

// holder returns the process id in a lock file, or 0.
func holder(path string) int {
	text, _ := os.ReadFile(path)
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text)))

	return pid
}

// Stat describes the locked file, even if another has taken its name.
func (l *Lock) Stat() (os.FileInfo, error) { return l.file.Stat() }

// Release gives the directory up. The file stays: removing it would let two
// successors lock two different files of that name.
func (l *Lock) Release() error { return l.file.Close() }
