package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/durable"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// rollFile is a file beside a cluster's copy of the log. It has the server's vitals.Roll.
const rollFile = "ROLL"

// ErrRemoved is wrapped by the error of a server whose files are from before its removal.
var ErrRemoved = errors.New("this server was removed from its cluster")

var errRemoved = fmt.Errorf("%w, and its files are from before that; disable its service, or start it with an empty data_dir to add it again", ErrRemoved)

// readRoll returns nil if there is no roll that it can read. The other servers then tell theirs.
func readRoll(storeDir string) vitals.Roll {
	roll, _ := durable.ReadJSON[vitals.Roll](filepath.Join(storeDir, rollFile))
	return roll
}

func writeRoll(storeDir string, roll vitals.Roll) error {
	return durable.WriteJSON(filepath.Join(storeDir, rollFile), roll)
}

// enroll notes when the server has joined, once for its directory: NATS empties the store of a server that learns of its
// removal. Files that are older than the roll count as older than every removal.
func (c Config) enroll(member bool) error {
	id := broker.ServerID(c.Name)
	if _, has := readRoll(c.StoreDir)[id]; has {
		return nil
	}

	var joined vitals.Entry
	if !member {
		joined.At = time.Now().UTC()
	}

	return writeRoll(c.StoreDir, vitals.Roll{id: joined})
}

// keepRoll writes the roll if it has changed. If that fails, the next call tries again, and the others have it too.
func (s *Server) keepRoll() {
	s.noting.Lock()
	defer s.noting.Unlock()

	if own, _ := s.panel.read(); !maps.Equal(own.Roll, readRoll(string(s.store))) {
		_ = writeRoll(string(s.store), own.Roll)
	}
}

// WasRemoved reports whether the server with that ServerID was removed, and has not joined anew since.
func (s *Server) WasRemoved(id string) bool {
	own, _ := s.panel.read()
	return own.Roll[id].Removed
}

// AwaitRemoval keeps the roll on the disk, and returns ErrRemoved once that says that this server was removed. Its node
// should then stop. It returns nil when ctx ends. It needs Watch, through which the server hears the others.
func (s *Server) AwaitRemoval(ctx context.Context) error {
	id := broker.ServerID(s.Name())
	for retry.Sleep(ctx, statusEvery) {
		removed := s.WasRemoved(id)
		s.keepRoll()
		if removed {
			s.resign(ctx, id)
			return errRemoved
		}
	}

	return nil
}

// resign gives up this server's vote. The others would dismiss it once it has stopped, but if one of them is down, they need
// its vote for that.
func (s *Server) resign(ctx context.Context, id string) {
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()

	for {
		err := s.askAsSystem(ctx, natsserver.JSApiRemoveServer, natsserver.JSApiMetaServerRemoveRequest{Peer: id})
		if err == nil || natsserver.IsNatsErr(err, natsserver.JSClusterServerNotMemberErr) || !retry.Sleep(ctx, askAgain) {
			return
		}
	}
}
