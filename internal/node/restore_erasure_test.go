package node_test

import (
	"bytes"
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/history/archive/archivetest"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
	"github.com/seat-tenure/tenure/internal/node"
)

// slowSearch delays the reads of TURNS, and so an erasure's search as a large log does.
type slowSearch struct {
	broker.Store
	until time.Time
}

func (s slowSearch) Stream(st events.Stream) broker.Stream {
	if st == events.StreamTurns {
		return slowStream{s.Store.Stream(st), s.until}
	}
	return s.Store.Stream(st)
}

type slowStream struct {
	broker.Stream
	until time.Time
}

func (s slowStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	select {
	case <-ctx.Done():
	case <-time.After(time.Until(s.until)):
	}
	return s.Stream.Follow(ctx, from, filters, fn)
}

func (s *sagaShop) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// restoreWithArchive archives the shop, stops it, and returns a restore of file without nodes.
func (s *sagaShop) restoreWithArchive(file []byte) *sagaShop {
	ctx := s.t.Context()
	target := archiver.Target{Store: new(objectstest.Memory), Key: archivetest.Key(s.t)}
	s.check((&archiver.Archiver{Target: target, Broker: s.Conn, Seals: s.Op, Log: slog.New(slog.DiscardHandler)}).Tick(ctx))
	close(s.resume)
	for _, node := range s.nodes {
		node.stop()
	}

	reader, err := archive.Open(ctx, target.Store, target.Key.Trusted())
	s.check(err)
	verified, err := backup.Verify(bytes.NewReader(file))
	s.check(err)
	s.check(verified.ReadArchive(ctx, reader))
	plan, err := verified.Plan(seattest.Prefix, "the disks are lost", 0, time.Now())
	s.check(err)

	restored := &sagaShop{Fleet: seattest.New(s.t, s.TTL), t: s.t, doc: s.doc, nodes: map[string]*hosted{}, resume: s.resume}
	s.check(plan.Load(ctx, bytes.NewReader(file), restored.Conn, ""))

	return restored
}

// startSlowly starts both nodes, whose erasures cannot finish a search before that time.
func (s *sagaShop) startSlowly(searched time.Time) {
	refund := tool.New("shop__refund", "Refunds.", true, func(context.Context, tool.Call, struct{}) (any, error) { return "refunded", nil })
	for _, id := range []string{"a", "b"} {
		s.nodes[id] = boot(s.t, s.Fleet, id, []byte(s.doc), func(g *node.Given) {
			g.Store = slowSearch{steppingStore{g.Store, s}, searched}
			g.Tools = []tool.Tool{refund}
			g.Runner = func(company.Role) runner.Runner { return s }
		})
	}
}

// The erasure is under way at the backup, and cannot end her work on support either before or after the restore.
func TestStuckErasureHoldsARestoredFleetBackOnlyForAWhile(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		old := newSagaShop(t, 4, "sender")
		old.doc += "archive: {}\n"
		old.spread("zelda", "bruno")
		old.stuck.Store(true)
		old.mutate("a", `erase(sender: "email:zelda@c.example", `+sagaReceipt)
		var file bytes.Buffer
		old.check(old.nodes["a"].Backup(t.Context(), &file, "ada"))

		s := old.restoreWithArchive(file.Bytes())
		s.stuck.Store(true)
		s.startSlowly(time.Now())
		s.Advance(4 * time.Minute)
		if s.nodes["a"].held() > 0 {
			t.Error("a seat runs during the erasure")
		}
		s.Advance(90 * time.Second)
		if s.erased() || s.nodes["a"].held() != 1 || s.runs(sagaID("zelda", "hang")) > 0 {
			t.Errorf("erased: %t; a has %d seats; her mail ran %d times", s.erased(), s.nodes["a"].held(), s.runs(sagaID("zelda", "hang")))
		}
	})
}

// Her mail waits in the backup, and the search for it takes longer than the old leases take to lapse.
func TestCustomerErasedSinceTheBackupIsErasedAgainAndNotServed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		old := newSagaShop(t, 4, "sender")
		old.doc += "archive: {}\n"
		old.spread("zelda", "bruno")
		var file bytes.Buffer
		old.check(old.nodes["a"].Backup(t.Context(), &file, "ada"))
		old.mutate("a", `erase(sender: "email:zelda@c.example", `+sagaReceipt)
		old.Until(old.erased)

		s := old.restoreWithArchive(file.Bytes())
		if len(s.holding("zelda")) == 0 {
			t.Fatal("the backup does not have her")
		}
		searched := time.Now().Add(3 * s.TTL)
		s.startSlowly(searched)

		s.Advance(time.Until(searched) - time.Second)
		for id, node := range s.nodes {
			if node.held() > 0 || node.logs.Count("duty_claimed") > 0 || node.logs.Count("restored_erasures_waiting") != 1 {
				t.Errorf("before the search has ended, %s has %d seats or a duty, or does not say why it waits", id, node.held())
			}
		}

		s.Until(func() bool { return s.erased() && s.runs(sagaID("bruno", "hang")) > 0 })
		s.Until(func() bool { return s.nodes["a"].held() == 1 && s.nodes["b"].held() == 2 })
		if n := s.runs(sagaID("zelda", "hang")); n > 0 {
			t.Errorf("her mail got %d turns", n)
		}
		s.expectGone("a", "zelda")
		s.Advance(time.Second)
		if s.nodes["a"].logs.Count("duty_claimed")+s.nodes["b"].logs.Count("duty_claimed") == 0 {
			t.Error("no duty runs after the erasure")
		}

		file.Reset()
		s.check(s.nodes["a"].Backup(t.Context(), &file, "ada"))
		later, err := backup.Verify(&file)
		s.check(err)
		if !later.Audit.OK() {
			t.Errorf("the audit says %v", later.Audit.Violations)
		}
	})
}
