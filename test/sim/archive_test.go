package sim_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/test/sim"
)

const archiveTick = 4 * time.Second

// What the seeds together must have reached.
const (
	archivedCall   sim.Verb = "archived call"
	caughtArchiver sim.Verb = "archiver that froze or died at the store"
)

var errStore = errors.New("the archive's store does not answer")

// archiving is the archive's store, and what befalls it.
type archiving struct {
	store objectstest.Memory
	key   *archive.Key
	off   bool // the driver's

	used     sync.Map    // has the CallRef of each attestation that a call has used
	mayBeOff sync.Map    // has each *process that ran while it was off, and so may still have that revision
	losing   atomic.Bool // the answers to creations
	// While trap is set, the next creation of a segment is slow, and leaves its process in caught.
	trap   atomic.Bool
	caught atomic.Pointer[process]
}

func (w *world) archives() bool { return w.has(sim.Archive, "") }

func (w *world) archiveKeys() string {
	if !w.archives() || w.archiving.off {
		return ""
	}
	return "archive: {keep: {" + serverToolName + ": [mail]}}\n"
}

func (p *process) connectArchive(g *node.Given) {
	if p.w.archives() {
		g.Archive = archiver.Target{Store: storeWire{&p.w.archiving.store, p}, Key: p.w.archiving.key}
		g.Config.Archive.Tick = archiveTick
	}
	if p.w.archiving.off {
		p.w.archiving.mayBeOff.Store(p, true)
	}
}

// storeWire is the store as a process sees it.
type storeWire struct {
	objectstore.Store
	p *process
}

func (s storeWire) Create(ctx context.Context, name string, content io.Reader) error {
	e := &s.p.w.archiving
	s.p.gate.wait()
	if s.p.dead.Load() {
		return errNobody
	}

	// A request that has left arrives, whatever becomes of its sender.
	ctx = context.WithoutCancel(ctx)
	stall := func() {
		e.caught.Store(s.p)
		_ = pass(ctx, 2*tick)
		s.p.gate.wait()
	}
	switch trapped := !objectstore.Hidden(name) && e.trap.Swap(false); {
	case trapped && drawFor(s.p.w.script.Seed, "stall", path.Base(name)).IntN(2) == 0:
		stall()
	case trapped:
		defer stall()
	}

	err := s.Store.Create(ctx, name, content)
	if e.losing.Load() {
		return errStore
	}

	return err
}

func (w *world) disturbArchive(s sim.Step) {
	e := &w.archiving
	switch s.How {
	case "down":
		e.store.Fail(errStore)
		w.after(s.For, func() { e.store.Fail(nil) })
	case "lose":
		e.losing.Store(true)
		w.after(s.For, func() { e.losing.Store(false) })
	case "stop", "crash":
		w.catchArchiver(s)
	case "off":
		turn := func(off bool) {
			e.off = off
			w.apply()
		}
		for _, p := range w.all {
			e.mayBeOff.Store(p, true)
		}
		turn(true)
		w.after(s.For, func() { turn(false) })
	}
}

// catchArchiver freezes or kills the next process that creates a segment.
func (w *world) catchArchiver(s sim.Step) {
	p := w.archiving.caught.Swap(nil)
	if p == nil || !p.running() {
		w.archiving.trap.Store(true)
		w.after(tick, func() { w.catchArchiver(s) })
		return
	}
	w.note(fmt.Sprintf("%s is caught at the archive's store: %s", p.Self, s.How))
	w.answered(caughtArchiver, nil)
	w.befall(p, sim.Step{Do: sim.Verb(s.How), Node: p.ID, For: s.For})
}

func (e *archiving) heal() {
	e.off = false
	e.store.Fail(nil)
	e.losing.Store(false)
	e.trap.Store(false)
}

// seenCall is what an attestation says of a call that the outside world saw.
type seenCall struct {
	owner                 events.Incarnation
	seat, tool, arguments string
}

// checkAttested is called when a call reaches the outside world. FLEET must have an attestation for it by then, which no
// other call has used.
func (p *process) checkAttested(seat, tool, item string) {
	w := p.w
	if _, excused := w.archiving.mayBeOff.Load(p); excused || !w.archives() {
		return
	}
	seen := seenCall{owner: p.Self, seat: seat, tool: tool}
	if tool == serverToolName { // archive.keep applies only to the tools of servers
		seen.arguments = fmt.Sprintf(`{"mail":%q}`, item)
	}

	subject := w.f.Subjects.Call(seat)
	attests := func(m events.Message) bool {
		if m.Subject != subject {
			return false
		}
		r, _ := events.Decode(w.f.Subjects, m)
		call, _ := r.Event.(events.CallAttested)
		if seen != (seenCall{call.Owner, call.Handle, call.Tool, string(call.Arguments)}) {
			return false
		}
		_, used := w.archiving.used.LoadOrStore(call.CallRef, true)
		return !used
	}

	// Under the lock, so that equal calls cannot use up the attestations of a timeline that has grown since.
	w.timeline.mu.Lock()
	attested := slices.ContainsFunc(w.timeline.all, attests)
	w.timeline.mu.Unlock()
	if !attested {
		w.fault("%s made the call for %s of %s before its attestation was stored", p.Self, item, seat)
	}
}

func (l *timeline) sofar() []events.Message {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.all
}

// unarchived reports whether FLEET has calls, which a fleet at rest must not.
func (w *world) unarchived() bool {
	_, err := w.f.Conn.Stream(events.StreamFleet).Last(w.ctx, w.f.Subjects.Calls())
	return !errors.Is(err, events.ErrNotFound)
}

// checkArchive requires every head that was ever sealed, and every call that FLEET stored and no longer has. With
// checkAttested and unarchived, this puts every call that the outside world saw into the archive.
func (w *world) checkArchive() {
	if !w.archives() {
		return
	}
	var heads []string
	var calls []uint64
	for _, m := range w.timeline.sofar() {
		switch m.Header.Get(events.HeaderType) {
		case "archive-sealed":
			r, _ := events.Decode(w.f.Subjects, m)
			if seal, _ := r.Event.(events.ArchiveSealed); seal.Head != "" {
				heads = append(heads, seal.Head)
			}
		case "call-attested", "call-concluded":
			calls = append(calls, m.Seq)
		}
	}

	archived, err := w.auditArchive(heads)
	if err != nil {
		w.fault("archive: %v", err)
		return
	}
	for _, position := range calls {
		if _, err := w.f.Conn.Stream(events.StreamFleet).Get(w.ctx, position); err != nil && !archived[position] {
			w.fault("the call at position %d of FLEET was purged, and the archive lacks it", position)
		}
	}
}

// auditArchive audits the archive, and returns the positions that it has.
func (w *world) auditArchive(heads []string) (map[uint64]bool, error) {
	reader, err := archive.Open(w.ctx, &w.archiving.store, w.archiving.key.Trusted())
	if err != nil {
		return nil, err
	}

	report, err := evidence.Audit(w.ctx, reader, heads)
	if err != nil {
		return nil, err
	}
	for _, v := range report.Violations {
		w.fault("audit of the archive: %v", v)
	}

	positions := map[uint64]bool{}
	_, _, err = reader.Verify(w.ctx, nil, func(s *archive.Segment) error {
		for _, m := range s.Messages {
			positions[m.Seq] = true
			if m.Header.Get(events.HeaderType) == "call-attested" {
				w.answered(archivedCall, nil)
			}
		}
		return nil
	})

	return positions, err
}
