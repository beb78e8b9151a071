package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/gofrs/flock"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/durable"
	"github.com/seat-tenure/tenure/internal/lib/platform"
)

// dataDir is a node's directory, exclusively locked by this process.
type dataDir struct {
	ID   string // minted with the directory: names it, wherever it is mounted
	lock *broker.Lock
	name io.Closer // keeps copies of the directory from being used meanwhile
}

func (d dataDir) release() {
	_ = d.name.Close()
	_ = d.lock.Release()
}

// openDataDir makes the directory if need be, locks it, waiting for a
// predecessor that is still stopping, and reads or mints its id. A
// *broker.LockedError says which process has it. A copy of a directory in use is refused,
// because a node ends what is marked with its directory's id.
func openDataDir(ctx context.Context, dir string, wait time.Duration, log *slog.Logger) (dataDir, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return dataDir{}, fmt.Errorf("data_dir %s: %w; choose a directory this user may write to", dir, display.PathError(err))
	}
	lock, err := broker.LockDir(ctx, dir, 0)
	if errors.As(err, new(*broker.LockedError)) {
		log.Info("data_dir_in_use", "err", err, "waits", wait)
		lock, err = broker.LockDir(ctx, dir, wait)
	}
	if err != nil {
		return dataDir{}, err
	}
	id, err := dataDirID(filepath.Join(dir, "ID"))
	if err != nil {
		_ = lock.Release()
		return dataDir{}, fmt.Errorf("data_dir %s: %w", dir, err)
	}
	name, err := holdName(ctx, "tenure-"+id, wait)
	if err != nil {
		_ = lock.Release()
		return dataDir{}, fmt.Errorf("data_dir %s: %w", dir, err)
	}
	return dataDir{id, lock, name}, nil
}

// holdName takes a name that the kernel frees when the process ends. The name of a killed
// predecessor may become free a moment after its lock.
func holdName(ctx context.Context, name string, wait time.Duration) (io.Closer, error) {
	over := time.After(wait)
	for {
		l, err := takeName(context.WithoutCancel(ctx), name)
		if !errors.Is(err, syscall.EADDRINUSE) && !errors.Is(err, syscall.EWOULDBLOCK) {
			return l, err
		}
		select {
		case <-time.After(100 * time.Millisecond):
			continue
		case <-over:
		case <-ctx.Done():
		}
		return nil, errors.New("it is a copy of a directory that another node is using; delete ID and started/ in the copy, or stop that node")
	}
}

// takeName binds an abstract socket or, where there are none, locks a temporary file.
func takeName(ctx context.Context, name string) (io.Closer, error) {
	if !platform.Portable {
		return new(net.ListenConfig).Listen(ctx, "unix", "@"+name)
	}

	lock := flock.New(filepath.Join(os.TempDir(), name), flock.SetFlag(os.O_RDONLY|os.O_CREATE|syscall.O_NOFOLLOW))
	if locked, err := lock.TryLock(); err != nil || !locked {
		return nil, cmp.Or[error](err, syscall.EWOULDBLOCK)
	}

	return lock, nil
}

// dataDirID reads the directory's id, or mints it. Earlier builds could leave an empty file after a power cut.
func dataDirID(path string) (string, error) {
	raw, err := os.ReadFile(path)
	if id := strings.TrimSpace(string(raw)); id != "" {
		if len(id) != 32 || strings.Trim(id, "0123456789abcdef") != "" {
			return "", fmt.Errorf("file ID holds no directory id; if the directory was not copied from another node, delete the file")
		}
		return id, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails, by its documentation
	id := hex.EncodeToString(b[:])
	return id, WriteWhole(path, []byte(id+"\n"))
}

// WriteWhole writes a file so that a crash or a power cut leaves all of it or none.
func WriteWhole(path string, content []byte) error { return durable.WriteFile(path, content) }
