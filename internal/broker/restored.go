package broker

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/events"
)

// Metadata of restored streams.
const (
	metaCreatedAt = "tenure_created_at" // of the original; replicas disagree about the restored stream's own
	metaFloor     = "tenure_epoch_floor"
	metaTakenAt   = "tenure_taken_at"
	metaLostUntil = "tenure_lost_until"
	metaRestoreID = "tenure_restore_id"

	formatRestoring = "restoring"
	formatRestored  = "2" // refused by builds that would ignore the epoch floor
)

var (
	// ErrRestoring reports that the log is only partly restored.
	ErrRestoring = errors.New("a restore of this log has not finished; wait for it, or run `tenure backup restore` again")
	// ErrRestored reports that the log was replaced while the store was open.
	ErrRestored = errors.New("the log was restored from a backup while this node ran; start the node again")
)

// Restoration describes the restore that a log comes from. It is zero for a log that was never restored.
type Restoration struct {
	ID         string // unique
	TakenAt    time.Time
	EpochFloor uint64 // no claim takes a lower epoch (L2)
	// LostUntil is when the fleet that was lost stopped at the latest. It is zero if that did nothing after its backup.
	LostUntil time.Time
}

// RestorationOf returns the restoration that the store found when it was opened.
func RestorationOf(store Store) Restoration { return store.restoration() }

// EpochFloor returns the lowest epoch that a claim may take.
func (l *Log) EpochFloor() uint64 { return l.store.restoration().EpochFloor }

func readRestoration(metadata map[string]string) (Restoration, error) {
	if metadata[metaFormat] != formatRestored {
		return Restoration{}, nil
	}
	floor, err := strconv.ParseUint(metadata[metaFloor], 10, 64)
	if err != nil {
		return Restoration{}, refuse("FLEET's metadata has no epoch under %s (found %q)", metaFloor, metadata[metaFloor])
	}
	takenAt, _ := time.Parse(time.RFC3339Nano, metadata[metaTakenAt])     // only shown
	lostUntil, _ := time.Parse(time.RFC3339Nano, metadata[metaLostUntil]) // release 0.6.0 wrote none

	return Restoration{metadata[metaRestoreID], takenAt, floor, lostUntil}, nil
}

// createdAt returns when the stream was first created, before any restore.
func (i streamInfo) createdAt() time.Time {
	if original, err := time.Parse(time.RFC3339Nano, i.Config.Metadata[metaCreatedAt]); err == nil {
		return original.UTC()
	}
	return i.Created.UTC()
}

// restoreGuard keeps a store from writing to a log that was restored after it was opened. Positions and
// creation times survive a restore, so the checks of writes would not notice.
type restoreGuard struct {
	opened     Restoration
	superseded atomic.Bool
	reconnects atomic.Uint64 // of the connection, when FLEET's metadata was last found unchanged
	parent     *restoreGuard // of the store that Over was called on, which alone is sampled; else nil
}

func (j *JetStream) restoration() Restoration { return j.guard.opened }

// observe compares FLEET's metadata with what the store was opened on.
func (g *restoreGuard) observe(metadata map[string]string) error {
	if id := metadata[metaRestoreID]; id == "" || id == g.opened.ID {
		return nil
	}
	g.superseded.Store(true)
	return fmt.Errorf("%w: %w", events.ErrUnavailable, ErrRestored)
}

// writable rereads FLEET's metadata before the first write to it after a reconnect, which may be a claim.
func (s *jsStream) writable(ctx context.Context) (err error) {
	g := &s.js.guard
	if s.stream == events.StreamFleet {
		if n := s.js.conn.nc.Stats().Reconnects; n != g.reconnects.Load() {
			if _, err = s.Info(ctx); err == nil {
				g.reconnects.Store(n)
			}
		}
	}
	if g.superseded.Load() || g.parent != nil && g.parent.superseded.Load() {
		return fmt.Errorf("%w: %w", refuse("nothing was stored"), ErrRestored)
	}
	return err
}

// checkRestored refuses a partly restored log, before Open would create the streams that it lacks.
func (j *JetStream) checkRestored(ctx context.Context, js jetstream.JetStream, fleet string, cfg Config) error {
	if j.conn.forbidden() {
		return nil // opening the streams explains it
	}
	return j.retry(ctx, fleet, func(ctx context.Context) error {
		have, err := js.Stream(ctx, fleet)
		switch absent := errors.Is(err, jetstream.ErrStreamNotFound); {
		case absent && cfg.MustExist:
			return events.ErrNotFound
		case absent:
			return nil
		case err != nil:
			return err
		case Restoring(have.CachedInfo().Config.Metadata):
			return ErrRestoring
		}
		if replicas := have.CachedInfo().Config.Replicas; resizable(j.replicas, replicas) {
			j.replicas = replicas
		}
		j.guard.opened, err = readRestoration(have.CachedInfo().Config.Metadata)
		return err
	})
}

// formatOf returns the format of a stream's messages, which a restore does not change.
func formatOf(c jetstream.StreamConfig) string {
	if c.Metadata[metaFormat] == formatRestored && c.Metadata[metaFloor] != "" {
		return format
	}
	return c.Metadata[metaFormat]
}

// Restoring reports whether a FLEET with this metadata is what an unfinished restore left.
func Restoring(metadata map[string]string) bool { return metadata[metaFormat] == formatRestoring }
