package badgerstore

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gofrs/flock"
)

const (
	lockFile  = "LOCK" // tells whose the directory is; the lock is on the directory
	lockRetry = 50 * time.Millisecond
)

// lockDir takes the exclusive lock that Badger itself would take, so other tools
// stay out too, and waits a bounded time for a predecessor that is stopping. The
// lock goes with the process; a file left behind does no harm.
func lockDir(ctx context.Context, dir string, wait time.Duration) (*flock.Flock, error) {
	lock := flock.New(dir, flock.SetFlag(os.O_RDONLY))
	locked, err := lock.TryLock() // also if there is no time to wait
	if err == nil && !locked {
		waiting, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		_, err = lock.TryLockContext(waiting, lockRetry)
	}

	switch {
	case err != nil && ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case errors.Is(err, context.DeadlineExceeded):
		return nil, fmt.Errorf("projection store %s is in use by %s: stop it, or give this node a data directory of its own", dir, holder(dir))
	case err != nil:
		return nil, fmt.Errorf("lock projection store %s: %w", dir, err)
	}

	if err := os.WriteFile(filepath.Join(dir, lockFile), []byte(strconv.Itoa(os.Getpid())+"\n"), 0o600); err != nil {
		return nil, errors.Join(err, lock.Close())
	}

	return lock, nil
}

func holder(dir string) string {
	pid, err := os.ReadFile(filepath.Join(dir, lockFile))
	if err != nil {
		return "another process"
	}
	return "another process (pid " + strings.TrimSpace(string(pid)) + ")"
}

// unlockDir lets go of the directory.
func unlockDir(f *flock.Flock) error {
	if f == nil { // the store is in memory
		return nil
	}
	return f.Close()
}

// freeBytes is what an unprivileged process may still write to dir's disk.
func freeBytes(dir string) (uint64, error) {
	if dir == inMemory {
		return math.MaxUint64, nil
	}
	var st syscall.Statfs_t
	if err := syscall.Statfs(dir, &st); err != nil {
		return 0, fmt.Errorf("ask for the free space of %s: %w", dir, err)
	}
	return st.Bavail * uint64(st.Bsize), nil
}
