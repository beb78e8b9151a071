package turn

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// This file takes up the turns that an earlier tenure left unfinished (docs/design/turns.md).

const whyCrashes = "several nodes were lost while they worked on the seat's mail"

// continues reports whether the turn goes on at its step after a move or the loss of the lease, even if it has acted.
func (a *attempt) continues() bool { return a.agent.Runner.Traits().Resumes }

// repeatable reports whether a turn that has replied is better run again than left without a completion. A quick
// tenure can end while the ledger has no leader.
func (a *attempt) repeatable() bool {
	harmless := a.box.m.Tenure.Pulse != 0 && !a.result(nil).Unsafe
	return a.final != nil && (a.continues() || harmless)
}

// takeUp returns proceed if the attempt may begin. Before that it deals with what earlier attempts have left, on its
// mail or in its conversation.
func (w *Worker) takeUp(ctx context.Context, a *attempt) disposition {
	last, _ := aggregates.OpenMail(a.box.cursor().Open, a.todo[0].seq) // an unfinished batch runs again as it was
	a.continued = lane.Unfinished(last) && a.continues()
	if a.continued && last.Running && !a.box.provenDead(last.RanAt) && w.wasFenced(ctx, a, last.RanAt) {
		if v := w.record(ctx, a.box.m, commands.Settlement{Nak: seqsOf(a.todo), Free: true, Interrupted: true}, proceed); v != proceed {
			return v
		}
	}

	pause := w.awaitCrashes(a)
	if pause == 0 {
		a.underWay = w.findUnderWay(ctx, a)
		pause = a.awaitCall()
	}
	if pause == 0 && lane.Suspect(a.box.cursor(), last) {
		pause = a.awaitOtherSuspect()
	}
	if pause > 0 {
		a.box.yield(a.todo, time.Now().Add(pause))
		return w.record(ctx, a.box.m, commands.Settlement{Seen: slices.Concat(seqsOf(a.todo), a.batch.seen)}, held)
	}
	a.box.gate.endWait(a.todo[0].seq)

	return w.mayStart(a.box) // these reads can take as long as an election
}

// sinceTenure returns how long ago the seat's earlier tenure at epoch has ended, at least. That was before this one began. The
// log clock may know an earlier time, but it tells no ages above a few TTLs.
func (w *Worker) sinceTenure(b *mailbox, epoch uint64) time.Duration {
	age := time.Since(b.gate.opened)
	if w.SinceTenure != nil {
		age = max(age, w.SinceTenure(b.seat(), epoch))
	}

	return age
}

// provenDead reports whether the holder of the earlier tenure at epoch is known to have ended.
func (b *mailbox) provenDead(epoch uint64) bool {
	return b.m.Tenure.FormerEnded && epoch == b.m.Tenure.Epoch-1
}

// awaitCrashes returns how long the attempt has to wait because its mail may end the node, or 0.
func (w *Worker) awaitCrashes(a *attempt) time.Duration {
	if time.Since(a.box.gate.opened) >= w.FleetTTL { // spares a busy seat the search of its cursor
		return 0
	}
	epoch, waits := lane.AfterCrashes(a.box.cursor(), a.todo[0].seq)
	if !waits {
		return 0
	}

	pause := max(w.FleetTTL-w.sinceTenure(a.box, epoch), 0)
	delay := preview.Delay{For: preview.ForRetry, Until: time.Now().Add(pause), Why: whyCrashes}
	if pause > 0 && a.noteWait(delay, pause) {
		a.log.Warn(logAwaitsCrashes, "cut_off_at_epoch", epoch, "again_in", pause.Round(time.Second),
			"do", "if this mail ends the nodes, give it up with `tenure inbox drop`; else nothing")
	}

	return pause
}

// awaitOtherSuspect returns 0 if the attempt is now the seat's only one on suspected mail, and otherwise when to look again. Mail that
// ran beside the cause of the crashes would else do so each time, and be parked with it.
func (a *attempt) awaitOtherSuspect() time.Duration {
	if a.box.gate.suspect.CompareAndSwap(nil, a) {
		return 0
	}
	a.noteWait(preview.Delay{For: preview.ForRetry, Until: time.Now().Add(time.Second), Why: whyCrashes}, time.Second)

	return time.Second
}

// A mailWait keeps mail from its attempt because of an earlier tenure.
type mailWait struct {
	preview.Delay
	lane  lane.Key
	known time.Time // until when it counts without another look
}

// noteWait notes that the attempt's mail waits, and is looked at again after pause. It reports whether that is news.
func (a *attempt) noteWait(d preview.Delay, pause time.Duration) (isNew bool) {
	a.stalls(d.Until)

	g, first := a.box.gate, a.todo[0]
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.awaiting == nil {
		g.awaiting = map[uint64]mailWait{}
	}
	isNew = g.awaiting[first.seq].For != d.For
	g.awaiting[first.seq] = mailWait{d, lane.KeyOf(first.mail.Conversation, first.seq), time.Now().Add(pause + readFor)} // the look itself may take that long

	return isNew
}

// waitsFor returns the kind of delay that was last noted for the mail at seq, or "".
func (g *gate) waitsFor(seq uint64) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.awaiting[seq].For
}

// endWait undoes noteWait.
func (g *gate) endWait(seq uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if _, waited := g.awaiting[seq]; waited {
		delete(g.awaiting, seq)
		delete(g.stalled, seq)
	}
}

// awaited counts the conversations that wait for a call.
func (g *gate) awaited() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	lanes := map[lane.Key]bool{}
	for _, w := range g.awaiting {
		if w.For == preview.ForCall && time.Now().Before(w.known) {
			lanes[w.lane] = true
		}
	}

	return len(lanes)
}

// wasFenced reports whether the attempt that the tenure at epoch left unfinished has recorded that the fence ended it.
// Only a process that outlived its lease can have written that. Without the record, the attempt counts as a crash.
func (w *Worker) wasFenced(ctx context.Context, a *attempt, epoch uint64) bool {
	if w.Records == nil {
		return false
	}
	if _, enabled := w.Records.Revision(); !enabled {
		return false
	}
	var earlier []steps.Attempt
	err := w.Records.read(ctx, true, func(ctx context.Context) (err error) {
		if err := w.Records.Writer.Flush(ctx); err != nil { // this node may be that process
			return err
		}
		earlier, err = w.Records.Reader.Work(ctx, a.box.seat(), a.todo[0].mail.Conversation, WorkKey(idsOf(a.todo)))
		return err
	})

	return err == nil && slices.ContainsFunc(earlier, func(e steps.Attempt) bool {
		end, _ := e.End()
		return e.Epoch == epoch && end.Outcome == string(EndFenced)
	})
}
