package server

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// diskReserve is what an upload leaves free, so that mail and leases are still stored.
const diskReserve = 1 << 20

// StoreStopped says whether the server refuses writes, to one stream or to all, until it is started
// again.
func (s *Server) StoreStopped() bool { return s.log.stopped.Load() }

// WhileWritable returns a context that ends when the server stops storing, as it does on a full disk.
// The server may be nil.
func (s *Server) WhileWritable(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for s != nil && retry.Sleep(ctx, readyPoll) {
			if s.StoreStopped() {
				cancel(errors.New("the broker cannot write to the data directory: the disk is full or failing"))
			}
		}
	})
	return ctx, func() { cancel(nil); watching.Wait() }
}

// LossAccepted implements broker.LocalStore.
func (s *Server) LossAccepted() bool {
	_, ever := s.store.Accepted()
	return ever
}

// JournalDir implements broker.LocalStore. A server of a cluster keeps no journals, since Raft's log has its purges.
func (s *Server) JournalDir(stream string) string {
	root := s.ns.StoreDir() // "" once the server has stopped
	if s.cluster != nil || root == "" {
		return ""
	}

	return filepath.Join(root, nodesAccount, "streams", stream)
}

// CheckRoom refuses a file that would take the server over its storage limit, where it refuses mail too.
func (s *Server) CheckRoom(size, replicas int) error {
	if info, err := s.ns.Jsz(nil); err == nil && !info.Disabled {
		if free := info.Config.MaxStore - int64(info.Store) - diskReserve; int64(size) > free {
			return broker.NoRoom(fmt.Sprintf("it has %d bytes, and server %s may store %d more; %s", size, s.Name(), max(0, free), broker.StoreStoppedDo))
		}
	}

	return s.CheckDisk(size, replicas)
}

// CheckDisk refuses bytes that would fill the server's disk, which stops the server until it is restarted.
func (s *Server) CheckDisk(size, replicas int) error {
	var disk unix.Statfs_t
	if s.StoreStopped() || unix.Statfs(s.ns.StoreDir(), &disk) != nil {
		return nil // the write will tell
	}
	if replicas > 1 {
		size *= 2 // Raft's log has a copy for a while
	}
	if free := int64(disk.Bavail) * int64(disk.Bsize); int64(size)+diskReserve > free { //nolint:unconvert // the types differ by system
		return broker.NoRoom(fmt.Sprintf("the disk of server %s has only %d bytes free; make room on it", s.Name(), free))
	}

	return nil
}
