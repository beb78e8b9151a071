package sim_test

import (
	"fmt"
	"slices"
	"sync"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// verdict ends the fleet and judges the whole of it.
func (w *world) verdict() []string {
	var leaving sync.WaitGroup
	for _, p := range w.all {
		leaving.Go(func() { w.checkEnd(p, p.Stop()) })
	}
	leaving.Wait()

	w.checkReplies()
	w.checkArchive()

	w.found()
	faults := w.judge.Finish(func(seq uint64) bool {
		_, err := w.f.Conn.Stream(events.StreamMail).Get(w.ctx, seq)
		return err == nil
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	report := w.audited()
	faults = slices.Concat(w.faults, faults, w.service.faults())
	for _, v := range report.Violations {
		faults = append(faults, fmt.Sprintf("audit: %v", v))
	}

	return faults
}

// audited audits the history as an export has it now: renewals that were pruned are
// not in it, and what is said of the events before them holds for it alone. Of
// CURSOR and MEMORIES it has all that was ever read, except takings that were erased open. The caller holds w.mu.
func (w *world) audited() audit.Report {
	auditor := audit.New(w.f.Subjects)
	fleet := w.f.Conn.Stream(events.StreamFleet)
	for _, msg := range w.history[events.StreamFleet] {
		if _, err := fleet.Get(w.ctx, msg.Seq); err == nil {
			auditor.Add(msg)
		}
	}

	unended := w.takingsErasedOpen()
	for _, st := range []events.Stream{events.StreamCursor, events.StreamWork, events.StreamDead, events.StreamMemories} {
		for _, msg := range w.history[st] {
			if !unended[msg.Subject] {
				auditor.Add(msg)
			}
		}
	}
	for _, st := range []events.Stream{events.StreamUsage, events.StreamTurns} {
		info, _ := w.f.Conn.Stream(st).Info(w.ctx) // below their levels they do not exist
		for seq := info.First; seq <= info.Last; seq++ {
			if msg, err := w.f.Conn.Stream(st).Get(w.ctx, seq); err == nil {
				auditor.Add(msg)
			}
		}
	}

	return auditor.Finish()
}
