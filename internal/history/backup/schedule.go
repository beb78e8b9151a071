package backup

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

const (
	// scheduleActor is the actor of a scheduled backup's record.
	scheduleActor = "backup"
	// maxRetryWait bounds the wait after failed backups, each of which has copied the whole log.
	maxRetryWait = 15 * time.Minute
	watchEvery   = 30 * time.Second

	maxUnreadLogged = 20
)

// Schedule keeps encrypted backups in a store. Its invariants:
//
//  1. A backup appears in the store only after it was found whole, so a failed one displaces nothing. It is
//     recorded in the log only after that.
//  2. Only backups of the fleet's own series are deleted. Each fleet and each restore begins a series, so a practice
//     restore that shares the store leaves the original's backups alone.
//  3. The store says when a backup is due, so neither a restart nor a new holder of the duty causes one.
//
// Two nodes that tick at once take one backup too many, and do no other harm.
type Schedule struct {
	Broker  broker.Store
	Gate    *Gate
	Deliver func(ctx context.Context, w io.Writer, actor string, commit func() error) error
	Log     *slog.Logger

	Store      objectstore.Store // nil on a node that only watches
	Recipients []string
	Every      time.Duration
	Keep       int

	known atomic.Pointer[series] // as last read or written

	// These are Tick's alone.
	failure  error
	failedAt time.Time
	wait     time.Duration
}

// series is what the nodes share about the scheduled backups.
type series struct {
	ID      string        `json:"id"`
	Restore string        `json:"restore,omitempty"` // the restore that the fleet came from
	Every   time.Duration `json:"every"`
	Newest  time.Time     `json:"newest,omitzero"` // when the newest stored backup began
}

// Interval returns how often to call Tick. It is short, so that another node soon replaces a dead one.
func (s *Schedule) Interval() time.Duration { return min(max(s.Every/10, time.Second), time.Minute) }

// Tick takes a backup if one is due, and deletes the surplus. Calls must not overlap.
func (s *Schedule) Tick(ctx context.Context) error {
	own, err := s.update(ctx, func(own *series) {
		own.ID = cmp.Or(own.ID, strings.ToLower(rand.Text()[:8]))
		own.Every = s.Every
	})
	if err != nil {
		return err
	}

	stored, err := s.survey(ctx, own.ID)
	if err == nil && time.Since(stored.newest) >= s.Every {
		stored, err = s.add(ctx, own.ID)
	}
	if err != nil {
		return err
	}

	for _, name := range stored.surplus(s.Keep) {
		err = cmp.Or(err, s.Store.Delete(ctx, name))
	}

	return err
}

// survey lists the store, and tells the other nodes of its newest backup.
func (s *Schedule) survey(ctx context.Context, id string) (inventory, error) {
	listing, err := s.Store.List(ctx, "")
	if err != nil {
		return inventory{}, err
	}
	stored := takeInventory(listing, id, time.Now())
	_, err = s.update(ctx, func(own *series) { own.Newest = stored.newest })
	return stored, err
}

// add stores a backup. For a while after a failure, it only returns that again.
func (s *Schedule) add(ctx context.Context, id string) (inventory, error) {
	if time.Since(s.failedAt) < s.wait {
		return inventory{}, s.failure
	}
	began := time.Now()
	name := storedName(id, began)
	if err := s.upload(ctx, name); err != nil {
		s.failure = fmt.Errorf("take the backup %s: %w", name, err)
		s.failedAt = time.Now()
		s.wait = timing.Double(s.wait, s.Interval(), min(s.Every, maxRetryWait))
		return inventory{}, s.failure
	}
	s.wait = 0
	s.Log.Info("backup_stored", "name", name, "took", time.Since(began))

	stored, err := s.survey(ctx, id)
	if stored.others > 0 && len(stored.names) >= s.Keep {
		s.Log.Warn("backups_left_over", "backups", stored.others, "series", id,
			"do", "delete the backups of other series if no fleet needs them: they are from before a restore or from another fleet, and may have erased customers")
	}
	if len(stored.unread) > 0 {
		s.Log.Warn("backups_unread", "count", len(stored.unread), "names", stored.unread[:min(len(stored.unread), maxUnreadLogged)],
			"do", "delete them, or move them into a folder of the store: no node deletes them, and they may have erased customers")
	}

	return stored, err
}

// errAbandoned ends a pipe whose writer has failed. The writer's own error may wrap io.EOF, and be taken for the end.
var errAbandoned = errors.New("the backup was abandoned")

// upload streams a backup through age into the store. A stage that fails closes its pipes, which ends the others.
func (s *Schedule) upload(ctx context.Context, name string) error {
	ctx, fail := context.WithCancelCause(ctx) // it keeps the first error
	defer fail(nil)
	plainOut, plainIn := io.Pipe()
	encryptedOut, encryptedIn := io.Pipe()

	var stages errgroup.Group
	stages.Go(func() error {
		defer plainOut.Close()
		defer encryptedIn.CloseWithError(errAbandoned) // only the first close counts
		if err := encrypt(encryptedIn, plainOut, s.Recipients); err != nil {
			fail(err)
			return err
		}
		return encryptedIn.Close()
	})
	stages.Go(func() error {
		defer encryptedOut.Close()
		err := s.Store.CreateUnique(ctx, name, encryptedOut)
		if err != nil {
			fail(err)
		}
		return err
	})

	err := s.Deliver(ctx, plainIn, scheduleActor, func() error { return cmp.Or(plainIn.Close(), stages.Wait()) })
	if err == nil {
		return nil
	}
	fail(err)

	return cmp.Or(context.Cause(ctx), plainIn.CloseWithError(errAbandoned), stages.Wait())
}

// update changes the shared record, and writes only if that makes a difference.
func (s *Schedule) update(ctx context.Context, change func(*series)) (series, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	cell := fleetstate.Cell[series]{Broker: s.Broker, Name: "backups", Gate: s.Gate.Pass}
	before, version, err := cell.Load(ctx)
	if err != nil {
		return series{}, err
	}
	if restore := broker.RestorationOf(s.Broker).ID; before.Restore != restore {
		before = series{Restore: restore, Every: before.Every} // the record came with the backup
	}

	after := before
	change(&after)
	if after != before {
		if err := cell.Swap(ctx, after, version); err != nil {
			return series{}, err
		}
	}
	s.known.Store(&after)

	return after, nil
}

// Watch keeps Status current until ctx ends.
func (s *Schedule) Watch(ctx context.Context) error {
	for {
		_, _ = s.update(ctx, func(*series) {}) // after an error, the last known backup goes on ageing
		if !retry.Sleep(ctx, watchEvery) {
			return nil
		}
	}
}

// Status returns the age of the newest stored backup, and how often one is due. Each is zero only if there is none, or if
// this node does not know. It does not block.
func (s *Schedule) Status() (age, every time.Duration) {
	if s.Store != nil {
		every = s.Every
	}
	own := cmp.Or(s.known.Load(), new(series))
	if !own.Newest.IsZero() {
		age = max(time.Since(own.Newest), time.Millisecond) // another node's clock may be ahead
	}
	return age, cmp.Or(own.Every, every)
}
