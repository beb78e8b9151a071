package backup_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// The full form idles for two days. The short one has more passes an hour instead.
func TestIdleFleetLevelsOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		half := time.Duration(fleettest.Times(2, 24)) * time.Hour
		f := newFleet(t, 5*time.Minute)
		f.start("a", twoSeats+fmt.Sprintf("estate: {}\nintegrations: {accounts: {exec: [sync], every: %v}}\n", half/24), func(g *node.Given) {
			g.Config.Seat.SweepInterval = time.Minute
			g.Config.Estate.CollectEvery, g.Config.Retention.Tombstones = half/120, half/4
			g.Integrate = func(context.Context, string, uint64, uint64) ([]events.PassFinding, error) { return nil, nil }
		})
		f.work("ping", "once", "{}")
		f.Advance(7 * time.Minute)
		renewals := func() (n uint64) {
			for _, count := range must(f.Conn.Stream(events.StreamFleet).Subjects(t.Context(), f.Subjects.Renewals())) {
				n += count
			}
			return n
		}
		// Renewals are counted by themselves, because heartbeats have jitter. So are the claims and releases of the
		// integration's passes: one is due at the instant of the pruning, and either may come first.
		measure := func() (_ map[events.Stream]uint64, renewed, passes uint64) {
			f.Advance(half)
			synctest.Wait()
			sizes := map[events.Stream]uint64{}
			for _, st := range streams.All() {
				sizes[st] = must(f.Conn.Stream(st).Info(t.Context())).Messages
			}
			for subject, count := range must(f.Conn.Stream(events.StreamFleet).Subjects(t.Context(), "acme.fleet.>")) {
				if events.OfPass(subject) && !strings.HasSuffix(subject, ".renewal") {
					passes += count
				}
			}
			sizes[events.StreamFleet] -= renewals() + passes
			return sizes, renewals(), passes
		}
		before, renewed, passes := measure()
		after, renewedAfter, passesAfter := measure()
		for st := range after {
			if after[st] > before[st] {
				t.Errorf("%s grew from %d to %d messages: %v", st, before[st], after[st], must(f.Conn.Stream(events.StreamFleet).Subjects(t.Context(), "acme.fleet.>")))
			}
		}
		if passes == 0 || passesAfter > passes+2 {
			t.Errorf("the events of passes went from %d to %d", passes, passesAfter)
		}
		if renewedAfter > renewed*3/2 {
			t.Errorf("renewals grew from %d to %d", renewed, renewedAfter)
		}
		f.backup() // the pruned history passes the audit
	})
}

func TestBackupsHoldRetention(t *testing.T) {
	bubble(t, func(f *fleet) {
		ctx := f.t.Context()
		n := f.start("a", twoSeats+"estate: {}\n", func(g *node.Given) { g.Prune = ttl })
		want := func(heldBy string) (floor uint64) {
			f.t.Helper()
			f.Conn.StepClock(31 * 24 * time.Hour) // past the age of versions
			f.Advance(3 * ttl)
			anchors := f.History(events.StreamFleet, f.Subjects.EstateAnchor())
			a := anchors[len(anchors)-1].Event.(events.EstateAnchored)
			if a.HeldBy != heldBy {
				f.t.Errorf("the floor is held by %q, want %q", a.HeldBy, heldBy)
			}
			return a.Floor
		}
		want("age")
		read, write := io.Pipe()
		go func() { write.CloseWithError(n.Up().Backup(ctx, write, "ada")) }()
		want("hold")
		if err := n.Up().Backup(ctx, io.Discard, "bob"); !errcode.Is(err, errcode.BackupBusy) {
			f.t.Errorf("a second backup: got %v, want BACKUP_BUSY", err)
		}
		must(backup.Verify(read))
		taken := must(backup.Newest(ctx, f.Conn))
		if floor := want("backup"); floor != taken.Estate {
			f.t.Errorf("the floor is %d, and the backup ends at %d", floor, taken.Estate)
		}
		taken.TakenAt = time.Now().AddDate(0, 0, -31)
		must(f.Conn.Stream(events.StreamFleet).Append(ctx, must(events.Encode(f.Subjects, events.Meta{ID: "old"}, taken))))
		want("age")
	})
}

// stored returns the bytes of each stream as JetStream's file store counts them, without renewals.
func (f *fleet) stored() map[events.Stream]int {
	f.Advance(ttl)
	sizes := map[events.Stream]int{}
	for _, st := range streams.All() {
		for seq := range must(f.Conn.Stream(st).Info(f.t.Context())).Last {
			if m, err := f.Conn.Stream(st).Get(f.t.Context(), seq+1); err == nil && !strings.HasSuffix(m.Subject, ".renewal") {
				sizes[st] += 34 + len("NATS/1.0\r\n\r\n") + len(m.Subject) + len(m.Data)
				for key := range m.Header {
					sizes[st] += len(key + ": " + m.Header.Get(key) + "\r\n")
				}
			}
		}
	}
	return sizes
}

// With -v, this prints the figures of the how-to on backups.
func TestBytesPerSeatMoveAndTurn(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("node-1", twoSeats)
		measure := func(what string, limitInFleet int, do func()) {
			before := f.stored()
			do()
			added := f.stored()
			for st := range added {
				added[st] -= before[st]
			}
			if f.t.Log(what, added); added[events.StreamFleet] > limitInFleet {
				f.t.Errorf("a %s adds %d bytes to FLEET for ever, want at most %d", what, added[events.StreamFleet], limitInFleet)
			}
		}
		f.work("ping", "first", "{}")
		measure("turn", 0, func() { f.work("ping", "second", "{}") })
		measure("seat", 3000, func() {
			f.check(nodetest.Apply(f.t.Context(), f.Fleet, events.RosterSeat{Handle: "ping"}, events.RosterSeat{Handle: "pong"}, events.RosterSeat{Handle: "added"}))
		})
		f.start("node-2", "")
		measure("move", 6000, func() { f.operate(operation.MoveSeat{Handle: f.nodes[0].Held()[0], To: "node-2"}) })
	})
}
