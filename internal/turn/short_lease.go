package turn

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// This file takes up the turns and calls that an earlier tenure with lease_ttl left unfinished
// (docs/design/turns.md).

// LimitFormerCall is the name under which a Load tells that conversations wait for a former holder's outside call.
const LimitFormerCall = "a former holder's outside call"

// maxLookAgain is the longest pause before the record of such a call is read again.
const maxLookAgain = 5 * time.Second

// leaseTTL returns the seat's own lease_ttl, or 0 if its role has none.
func leaseTTL(t commands.Tenure, agent Agent) time.Duration {
	return cmp.Or(t.ShortTTL, agent.LeaseTTL)
}

// continues reports whether the turn goes on at its step after a move or the loss of the lease, even if it has acted.
func (a *attempt) continues() bool {
	return a.agent.Runner.Traits().Resumes && leaseTTL(a.box.m.Tenure, a.agent) > 0
}

// repeatable reports whether a turn that has replied is better run again than left without a completion. A short lease
// can end during any election, while the ledger has no leader.
func (a *attempt) repeatable() bool {
	return a.final != nil && leaseTTL(a.box.m.Tenure, a.agent) > 0 && (a.continues() || !a.result(nil).Unsafe)
}

// takeUp returns proceed if the attempt may begin. Before that it deals with what earlier attempts have left, on its
// mail or in its conversation.
func (w *Worker) takeUp(ctx context.Context, a *attempt) disposition {
	// Check for a call even without lease_ttl: the tenure that made it may have had the key.
	pause, call := w.awaitCall(ctx, a)
	if pause == 0 && a.box.gate.hasAwaited(a.lane()) {
		a.box.gate.endStall(a.todo[0].seq)
	}
	a.box.gate.awaits(a.lane(), pause, call)

	if pause > 0 {
		a.box.yield(a.todo, time.Now().Add(pause))
		return w.record(ctx, a.box.m, commands.Settlement{Seen: slices.Concat(seqsOf(a.todo), a.batch.seen)}, held)
	}
	last, _ := aggregates.OpenMail(a.box.cursor().Open, a.todo[0].seq) // an unfinished batch runs again as it was
	a.continued = lane.Unfinished(last) && a.continues()
	if a.continued && last.Running && w.wasFenced(ctx, a, last.RanAt) {
		if v := w.record(ctx, a.box.m, commands.Settlement{Nak: seqsOf(a.todo), Free: true, Interrupted: true}, proceed); v != proceed {
			return v
		}
	}
	return w.mayStart(a.box) // these reads can take as long as an election
}

func (a *attempt) lane() lane.Key { return lane.KeyOf(a.todo[0].mail.Conversation, a.todo[0].seq) }

// awaitCall returns 0 unless a former holder's call in this conversation, or for a copy of this mail, may still be under
// way. Then it returns when to look again, since that holder records the result if it lives, and the whole delay.
func (w *Worker) awaitCall(ctx context.Context, a *attempt) (pause time.Duration, _ preview.Delay) {
	if w.Memory == nil {
		return 0, preview.Delay{}
	}
	g, tenure := a.box.gate, a.box.m.Tenure
	reading, cancel := context.WithTimeout(ctx, readFor)
	call, epoch, unknown := w.Memory.Unreturned(reading, tenure, threadOf(a.todo[0].mail.Conversation), idsOf(a.todo))
	cancel()
	if !unknown {
		return 0, preview.Delay{}
	}
	// The call began before its tenure ended, and so before this one began. The log clock may know an earlier time, but
	// it tells no ages above a few TTLs.
	age := time.Since(g.opened)
	if w.SinceTenure != nil {
		age = max(age, w.SinceTenure(a.box.seat(), epoch))
	}
	left := call.Wait.Duration() - age
	if left <= 0 {
		return 0, preview.Delay{}
	}

	delay := preview.Delay{For: preview.ForCall, Until: time.Now().Add(left), Why: call.Tool}
	a.stalls(delay.Until)
	if !g.hasAwaited(a.lane()) {
		a.log.Warn(logAwaitsCall, "tool", call.Tool, "called_at_epoch", epoch, "at_most", left.Round(time.Second),
			"do", "nothing: the conversation goes on when the result is recorded or the time is over, and the others go on now")
	}

	return min(max(age/8, readAgain), maxLookAgain, left), delay
}

// awaitedCall is the wait of a conversation for a former holder's call.
type awaitedCall struct {
	call  preview.Delay
	known time.Time // until when it counts without another look
}

// awaits notes that a conversation waits for a call, and is looked at again after pause. With 0 it waits no longer.
func (g *gate) awaits(key lane.Key, pause time.Duration, call preview.Delay) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if pause == 0 {
		delete(g.awaiting, key)
		return
	}
	if g.awaiting == nil {
		g.awaiting = map[lane.Key]awaitedCall{}
	}
	g.awaiting[key] = awaitedCall{call, time.Now().Add(pause + readFor)} // the look itself may take that long
}

func (g *gate) hasAwaited(key lane.Key) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, has := g.awaiting[key]
	return has
}

// awaited counts the conversations that wait for a call.
func (g *gate) awaited() (n int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, a := range g.awaiting {
		if time.Now().Before(a.known) {
			n++
		}
	}
	return n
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
