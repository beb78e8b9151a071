package backup_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
	"github.com/seat-tenure/tenure/internal/node"
)

var (
	identity   = must(age.GenerateX25519Identity()) //nolint:staticcheck // Debian's age-keygen makes X25519 keys
	recipients = []string{identity.Recipient().String()}
)

// schedule returns a node's schedule, which keeps two hourly backups.
func (f *fleet) schedule(store objectstore.Store) *backup.Schedule {
	return &backup.Schedule{
		Broker: f.Conn, Gate: new(backup.Gate), Deliver: source(f.Conn).Deliver,
		Log: slog.New(slog.DiscardHandler), Store: store, Recipients: recipients, Every: time.Hour, Keep: 2,
	}
}

// stoppedFleet is bubble for a fleet that has been founded, and whose node has stopped.
func stoppedFleet(t *testing.T, fn func(*fleet, *objectstest.Memory)) {
	bubble(t, func(f *fleet) {
		f.start("a", twoSeats)
		f.stop()
		fn(f, new(objectstest.Memory))
	})
}

func (f *fleet) tickHourly(s *backup.Schedule, times int) {
	f.t.Helper()
	for range times {
		f.Advance(time.Hour)
		f.check(s.Tick(f.t.Context()))
	}
}

func (f *fleet) names(store objectstore.Store) (names []string) {
	for _, object := range must(store.List(f.t.Context(), "")) {
		names = append(names, object.Name)
	}
	return names
}

func (f *fleet) decrypt(store objectstore.Store, name string) []byte {
	file := must(store.Open(f.t.Context(), name))
	defer file.Close()
	return must(io.ReadAll(must(age.Decrypt(file, identity))))
}

func TestNodesTakeScheduledBackups(t *testing.T) {
	dir := t.TempDir()
	bubble(t, func(f *fleet) {
		store := must(objectstore.New(dir, objectstore.S3{}))
		scheduled := func(g *node.Given) {
			g.Config.Backup = nodeconfig.BackupSection{Store: dir, Recipients: recipients, Tick: time.Minute, Keep: 2}
		}
		f.start("a", twoSeats, scheduled)
		f.Until(func() bool { return len(f.names(store)) == 1 })
		first := f.names(store)

		f.stop()
		f.start("b", twoSeats, scheduled)
		f.work("ping", "later", "{}")
		f.Advance(10 * time.Second)
		if got := f.names(store); !slices.Equal(got, first) {
			f.t.Errorf("a new holder made %v of %v", got, first)
		}

		f.Advance(2 * time.Minute)
		kept := f.names(store)
		if len(kept) != 2 || kept[0] == first[0] {
			f.t.Fatalf("kept %v after %v", kept, first)
		}
		f.restore(f.decrypt(store, kept[1]), nil).await("ping", "later")
	})
}

func TestScheduleDeletesOnlyItsOwnBackups(t *testing.T) {
	stoppedFleet(t, func(f *fleet, store *objectstest.Memory) {
		original := f.schedule(store)
		f.tickHourly(original, 1)
		first := f.names(store)[0]
		fromTheFuture := "2999" + first[4:]
		for _, name := range []string{"0-notes.txt", first + ".keep", "copies/" + first, fromTheFuture} {
			store.Replace(name, nil)
		}
		f.tickHourly(original, 2)
		before := f.names(store)
		if len(before) != 6 || slices.Contains(before, first) {
			f.t.Fatalf("the store has %v", before)
		}

		practice := f.restore(f.backup(), nil)
		practice.tickHourly(practice.schedule(store), 3)
		after := f.names(store)
		if len(after) != 8 || slices.ContainsFunc(before, func(name string) bool { return !slices.Contains(after, name) }) {
			f.t.Errorf("a practice restore made %v of %v", after, before)
		}
	})
}

// fullStore fails a creation after it has read up to room bytes.
type fullStore struct {
	objectstore.Store
	room int64
}

func (s fullStore) CreateUnique(_ context.Context, _ string, content io.Reader) error {
	io.CopyN(io.Discard, content, s.room)
	return errors.New("the disk is full")
}

func TestFailedBackupDisplacesNothing(t *testing.T) {
	stoppedFleet(t, func(f *fleet, store *objectstest.Memory) {
		f.tickHourly(f.schedule(store), 2)
		good := f.names(store)
		whole := f.backup()
		f.Advance(time.Hour)

		for _, c := range []struct {
			written []byte
			err     error
			store   objectstore.Store
			want    string
		}{
			{whole[:len(whole)/2], nil, store, "use another copy"},
			{nil, errors.New("busy"), store, "busy"},
			{whole, io.EOF, store, "EOF"},
			{whole, nil, fullStore{store, 200}, "the disk is full"},
		} {
			s := f.schedule(c.store)
			attempts := 0
			s.Deliver = func(_ context.Context, w io.Writer, _ string, commit func() error) error {
				attempts++
				w.Write(c.written)
				if c.err != nil {
					return c.err
				}
				return commit()
			}
			for range 2 {
				if err := s.Tick(f.t.Context()); err == nil || !strings.Contains(err.Error(), c.want) || attempts != 1 {
					f.t.Errorf("got %v after %d attempts, want %s after one", err, attempts, c.want)
				}
			}
			if age, _ := s.Status(); !slices.Equal(f.names(store), good) || age < time.Hour {
				f.t.Errorf("%s: the store has %v, and the newest is %v old", c.want, f.names(store), age)
			}
		}
	})
}

func TestOnlyAStoredBackupIsRecorded(t *testing.T) {
	stoppedFleet(t, func(f *fleet, store *objectstest.Memory) {
		err := f.schedule(fullStore{store, 1 << 30}).Tick(f.t.Context())
		if newest := must(backup.Newest(f.t.Context(), f.Conn)); err == nil || newest.Chain != "" {
			f.t.Errorf("recorded %+v after %v", newest, err)
		}

		f.tickHourly(f.schedule(store), 1)
		stored := verified(f.decrypt(store, f.names(store)[0])).Audit.Chain
		if newest := must(backup.Newest(f.t.Context(), f.Conn)); newest.Chain != stored {
			f.t.Errorf("recorded %+v, and stored %s", newest, stored)
		}
	})
}

func TestEveryNodeKnowsTheNewestStoredBackup(t *testing.T) {
	stoppedFleet(t, func(f *fleet, store *objectstest.Memory) {
		expect := func(of *fleet, when string, age, every time.Duration) {
			watcher := of.schedule(nil)
			ctx, cancel := context.WithTimeout(f.t.Context(), time.Second)
			defer cancel()
			watcher.Watch(ctx)
			if gotAge, gotEvery := watcher.Status(); gotAge.Round(time.Second) != age || gotEvery != every {
				f.t.Errorf("%s: got %v and %v, want %v and %v", when, gotAge, gotEvery, age, every)
			}
		}
		f.backup()
		expect(f, "without a schedule", 0, 0)

		s := f.schedule(store)
		store.Fail(errors.New("down"))
		if s.Tick(f.t.Context()) == nil {
			f.t.Error("a tick passed without its store")
		}
		expect(f, "during an outage", 0, time.Hour)

		store.Fail(nil)
		f.tickHourly(s, 1)
		expect(f, "after a backup", time.Second, time.Hour)
		expect(f.restore(f.backup(), nil), "after a restore", 0, time.Hour)
	})
}
