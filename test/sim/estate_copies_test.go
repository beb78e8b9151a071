package sim_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/projections"
)

func TestEstateCopyThatIsBehindServesAndClaimsNothing(t *testing.T) {
	lag := 2000
	if os.Getenv("TENURE_CASES") == "full" {
		lag = 100_000
	}
	inOffice(t, 1, func(t *testing.T, o *office) {
		o.change = func(g *node.Given) { g.Config.Estate.StallAfter = time.Hour }
		o.start("a")
		o.do("a", onPage(records.Put, "p", 0))
		o.Advance(o.TTL)
		o.disks["a"].fail(badgerstore.ErrFull)
		o.seed(lag)
		o.await("it is behind", func() bool { return o.at("a").State() == projections.CopyBehind })
		synctest.Wait() // a sweep of this moment may have found the copy still level
		o.revise("roles:\n", "roles:\n  - {handle: new, runner: {echo: {}}}\n")
		o.await("it warns", func() bool { return o.logged("apply_lag") == 1 })
		if res := o.do("a", onPage(records.Get, "p", 0)); *res.Lag != int64(lag) || !slices.Equal(o.nodes["a"].Held(), []string{"s0"}) {
			t.Errorf("it answered with a lag of %d, and holds %v", *res.Lag, o.nodes["a"].Held())
		}
		o.do("a", onPage(records.Put, "p", 1))
		o.refused("a", onPage(records.Put, "p", 1), errcode.StaleVersion, "version 2")
		o.disks["a"].fail(nil)
		o.await("it claims", func() bool { return len(o.nodes["a"].Held()) == 2 })
	})
}

// poison appends a page that cannot be read, and returns a function that removes it.
func (o *office) poison(spoil func(*events.Write)) (heal func()) {
	w, err := events.Encode(o.Conn.Subjects(), events.Meta{ID: "bad"}, records.Record{Kind: events.EstatePage, ID: "bad", Generation: 1, Version: 1})
	o.check(err)
	spoil(&w)
	seq, err := o.Conn.Stream(events.StreamEstate).Append(o.t.Context(), w)
	o.check(err)
	return func() { o.check(o.Conn.Stream(events.StreamEstate).Delete(o.t.Context(), seq)) }
}

func (o *office) evict(id string, evicted bool) {
	_, err := o.at("a").SetEvicted(o.t.Context(), byAnn, id, evicted)
	o.check(err)
}

func (o *office) reanchor(from string) error {
	_, _, err := o.at("a").Reanchor(o.t.Context(), byAnn, from)
	return err
}

func TestEstateWrongCopies(t *testing.T) {
	disk := func(err error) func(*office) func() {
		return func(o *office) func() {
			o.disks["a"].fail(err)
			o.seed(1)
			return func() { o.disks["a"].fail(nil) }
		}
	}
	swap := func(from string, how func(*office)) func(*office) func() {
		return func(o *office) func() { how(o); return func() { o.check(o.reanchor(from)) } }
	}
	for name, c := range map[string]struct {
		peerServes bool
		spoil      func(*office) (heal func())
	}{
		"stopped by the disk": {true, disk(errors.New("input/output error"))},
		"stalled":             {true, disk(badgerstore.ErrFull)},
		"evicted":             {true, func(o *office) func() { o.evict("a", true); return func() { o.evict("a", false) } }},
		"stopped by an event": {false, func(o *office) func() { return o.poison(func(w *events.Write) { w.Data = []byte("{") }) }},
		"undecodable": {false, func(o *office) func() {
			heal := o.poison(func(w *events.Write) { w.Header.Set(events.HeaderVersion, "99") })
			if o.Advance(35 * time.Second); o.at("a").State() != projections.CopyBehind {
				o.t.Errorf("within the grace it is %s", o.at("a").State())
			}
			return heal
		}},
		"below_floor": {true, func(o *office) func() {
			heal := disk(badgerstore.ErrFull)(o)
			o.do("b", onPage(records.Put, "seed/0", 1))
			o.check(o.Conn.Stream(events.StreamEstate).Delete(o.t.Context(), o.do("b", onPage(records.Get, "p", 0)).Position-1))
			return heal
		}},
		"wrong_stream emptied": {false, swap("b", func(o *office) {
			o.check(o.Conn.Stream(events.StreamEstate).Purge(o.t.Context(), o.Conn.Subjects().Estate(), 1000))
		})},
		"wrong_stream restored and grown": {false, swap("", func(o *office) {
			position := o.do("a", onPage(records.Put, "lost", 0)).Position
			o.Advance(time.Second)
			o.Conn.Restore(events.StreamEstate, position-1)
			o.seed(3)
		})},
	} {
		reason, _, _ := strings.Cut(name, " ")
		t.Run(name, func(t *testing.T) {
			inOffice(t, 1, func(t *testing.T, o *office) {
				o.document = strings.Replace(o.document, "s0,", "s0, placement: {node: a},", 1)
				o.start("ab")
				o.do("a", onPage(records.Put, "p", 0))
				o.Advance(6 * time.Second)
				heal, log := c.spoil(o), o.nodes["a"].Log
				o.await("the reason is logged", func() bool { return log.Count("estate_copy_not_served", "reason="+reason) > 0 })
				if c.peerServes {
					o.do("a", onPage(records.Put, "p", 1))
					o.do("a", onPage(records.Get, "p", 2))
				}
				o.Advance(6 * time.Second)
				if c.peerServes {
					o.evict("b", true)
				}
				o.refused("a", onPage(records.Get, "p", 0), errcode.EstateNotServed, "a: "+reason)
				o.refused("b", addTask("t", ""), errcode.EstateNotServed, "a: "+reason)
				if missing := o.nodes["a"].Up().NotReady(); len(missing) > 0 {
					t.Errorf("the node is not ready: %v", missing)
				}
				heal()
				o.evict("b", false)
				o.await("it serves again", func() bool { return log.Count("estate_copy_served") > 0 })
				o.awaitEqualCopies("ab")
				if o.do("a", onPage(records.Get, "p", 0)); len(o.Tenures("s0")) != 1 || len(o.nodes["a"].Held()) != 1 {
					t.Errorf("the seat did not stay: %v", o.Reasons("s0"))
				}
			})
		})
	}
}

func TestEstateCopyThatCannotReadTheFloor(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		o.start("a")
		o.do("a", onPage(records.Put, "p", 0))
		o.Advance(time.Second)
		o.nodes["a"].Conn.Faults.CutOff(true)
		if res := o.do("a", onPage(records.Get, "p", 0)); res.Lag != nil {
			t.Errorf("an unknown lag is given as %d", *res.Lag)
		}
		o.Advance(2 * o.TTL)
		o.refused("a", onPage(records.Get, "p", 0), errcode.EstateNotServed, "below_floor")
		o.nodes["a"].Conn.Faults.CutOff(false)
		o.awaitEqualCopies("a")
	})
}

func TestEstateCopyThatCannotStartHoldsUpNoSeat(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		o.document = strings.Replace(o.document, "estate: {}", "# none", 1)
		o.start("a")
		o.Advance(time.Second)
		o.nodes["a"].Conn.Faults.Refuse(events.StreamEstate, ">", 1<<30, events.ErrUnavailable)
		o.revise("# none", "estate: {}")
		o.revise("s0", "new")
		o.await("it claims the seat", func() bool { return slices.Contains(o.nodes["a"].Held(), "new") })
		o.refused("a", addTask("t", ""), errcode.EstateNotServed, "a: stalled")
	})
}

// estateWatch counts how often a node reaches for the estate's streams.
type estateWatch struct {
	broker.Store
	uses *atomic.Int64
}

func (w estateWatch) Stream(st events.Stream) broker.Stream {
	if st == events.StreamEstate || st == events.StreamVectors {
		w.uses.Add(1)
	}
	return w.Store.Stream(st)
}

func TestEstateThatIsOffMakesNoRequests(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		var uses atomic.Int64
		o.document = strings.Replace(o.document, "estate: {}", "# none", 1)
		o.change = func(g *node.Given) { g.Store = estateWatch{g.Store, &uses} }
		o.start("a")
		uses.Store(0) // a start marks every stream
		o.send("s0", "m")
		if o.Advance(time.Minute); uses.Load() > 0 || o.attempts("s0", "m") != 1 {
			t.Errorf("%d uses of ESTATE and VECTORS, and %d turns", uses.Load(), o.attempts("s0", "m"))
		}
	})
}

func TestEstateBlindNodeWithoutACopySheds(t *testing.T) {
	inOffice(t, 2, func(t *testing.T, o *office) {
		o.document = strings.NewReplacer("s0,", "s0, placement: {node: a},", "s1,", "s1, placement: {node: x},").Replace(o.document)
		o.agent = func(turn officeTurn) error { return turn.wait(50 * time.Second) }
		var blind atomic.Bool
		o.change = func(g *node.Given) { g.Store = blindable{g.Store, &blind} }
		o.start("ax")
		o.Advance(time.Second)
		o.evict("a", true)
		if o.Advance(35 * time.Second); len(o.nodes["x"].Held()) != 1 || o.logged("seats_shed_unserviceable") > 0 {
			t.Fatal("a node shed although it sees that nobody serves")
		}
		o.evict("a", false)
		o.send("s1", "m")
		blind.Store(true)
		if o.Advance(19 * time.Second); o.logged("seats_shed_unserviceable") > 0 {
			t.Fatal("a node shed before the bound")
		}
		o.await("x releases its seat", func() bool { return slices.Equal(o.Reasons("s1"), []events.Reason{events.ReasonUnserviceable}) })
		withdrew := slices.ContainsFunc(recordsOf[events.NodeReported](&o.spenders, events.StreamFleet), func(e events.NodeReported) bool {
			return e.Lease.ID == "x" && e.Node.Withdrawn && e.Node.Lagging == 1
		})
		if !withdrew || o.attempts("s1", "m") != 1 || len(o.Reasons("s0")) > 0 || o.logged("seats_shed_unserviceable") != 1 {
			t.Errorf("x withdrew: %t; its turn took %d attempts; the sound node released %v", withdrew, o.attempts("s1", "m"), o.Reasons("s0"))
		}
		blind.Store(false)
		o.await("x takes its seat back", func() bool { return len(o.nodes["x"].Held()) == 1 })
	})
}

// blindable is a store whose followers of FLEET fail while blind is set.
type blindable struct {
	broker.Store
	blind *atomic.Bool
}

type blindableStream struct {
	broker.Stream
	blind *atomic.Bool
}

func (b blindable) Stream(st events.Stream) broker.Stream {
	if st == events.StreamFleet {
		return blindableStream{b.Store.Stream(st), b.blind}
	}
	return b.Store.Stream(st)
}

func (b blindableStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	return b.Stream.Follow(ctx, from, filters, func(batch []events.Message, caughtUp bool) error {
		if b.blind.Load() {
			return events.ErrUnavailable
		}
		return fn(batch, caughtUp)
	})
}

func TestEstateReanchorCanBeKilledAndRepeated(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		o.start("ab")
		task := o.do("a", addTask("t", "")).Task
		o.seed(254) // with the two nodes, one batch of the snapshot
		o.Advance(time.Second)
		if err := o.reanchor("b"); !errcode.Is(err, errcode.StillServed) {
			t.Fatalf("reanchor beside a sound copy: %v", err)
		}
		before := o.disks["a"].reopened().rows
		o.Conn.Recreate(events.StreamEstate)
		o.start("c")
		neverEmpty := func() {
			for range 4 {
				o.refused("c", records.Request{Method: records.ListTasks}, errcode.EstateNotServed, "c: wrong_stream")
				o.Advance(5 * time.Second)
			}
		}
		neverEmpty()
		if err := o.reanchor("c"); !errcode.Is(err, errcode.EstateNotServed) {
			t.Fatalf("reanchor from an empty node: %v", err)
		}
		// The task is in the second batch, which arrives in the middle of the next generation.
		o.nodes["b"].Conn.Faults.LandLate(events.StreamEstate, "*.estate.task.*", 1, 50*time.Second)
		if err := o.reanchor("b"); !errors.Is(err, events.ErrUnknown) {
			t.Fatalf("half a reanchor: %v", err)
		}
		o.crash("b")
		o.start("b")
		o.Advance(time.Second)
		if neverEmpty(); !maps.Equal(before, o.disks["a"].reopened().rows) {
			t.Fatal("a copy changed before the generation was closed")
		}
		o.check(o.reanchor("b"))
		claim := records.Request{Method: records.Claim, Kind: events.EstateTask, ID: task.ID, Owner: new("s0")}
		o.do("c", claim)
		o.Advance(40 * time.Second)
		o.do("a", records.Request{Method: records.Update, Kind: events.EstateTask, ID: task.ID, Version: 2, State: records.Done})
		o.awaitEqualCopies("abc")
		if status, err := o.at("c").Overview(t.Context()); err != nil || status.Generation != 3 || *status.Records != 255 {
			t.Errorf("got %+v, %v", status, err)
		}
	})
}

// A rebuild reads a page; then the page is purged with its tombstone, which the rebuild never sees.
func TestEstatePurgeDuringARebuildLeavesNoGhost(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		o.change = func(g *node.Given) { g.Config.Retention.Tombstones = time.Hour }
		o.start("a")
		o.do("a", onPage(records.Put, "ghost", 0))
		o.seed(600)
		deleted := o.do("a", onPage(records.Delete, "ghost", 0)).Position
		o.disks["b"] = &faultyDisk{rows: map[string]string{}, fault: sync.OnceValue(func() error {
			return o.Conn.Stream(events.StreamEstate).Purge(t.Context(), o.Conn.Subjects().EstateRecord(events.EstatePage, "ghost"), deleted+1)
		})}
		o.start("b")
		o.awaitEqualCopies("b")
		o.refused("b", onPage(records.Get, "ghost", 0), errcode.UnknownRecord, "ghost")
		for i := range 300 {
			o.do("b", onPage(records.Get, fmt.Sprint("seed/", i), 2))
		}
	})
}
