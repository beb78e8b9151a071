package turn

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// This file keeps a conversation from acting while a former holder's call may still take effect (docs/design/turns.md).
//
// An attempt that begins in that time never acts, even if the time ends before it does: it may have looked for the call's
// effect too early. Its first call that would act ends it, and its mail runs again when the time is over.

// LimitFormerCall is the name under which a Load tells that conversations wait for a former holder's outside call.
const LimitFormerCall = "a former holder's outside call"

const (
	// resultGrace is how long a conversation waits for the result from a former holder that may live.
	resultGrace = 2 * time.Second
	// maxLookAgain is the longest pause before the record of such a call is read again.
	maxLookAgain = 5 * time.Second
)

// errAwaitsCall ends an attempt at a call that would act. It is an ErrFenced, so that runners show it to no agent.
var errAwaitsCall error = awaitsCallError{}

type awaitsCallError struct{}

func (awaitsCallError) Error() string {
	return "a call of the seat's former holder may still be under way, and the turn acts after that"
}

func (awaitsCallError) Is(target error) bool { return target == runner.ErrFenced }

// A FormerCall is a call of an earlier tenure that has a Wait, and of which the log has no result.
type FormerCall struct {
	events.OutsideCall
	Epoch uint64 // that made it
}

// underWay is a FormerCall whose Wait is not over.
type underWay struct {
	FormerCall
	age   time.Duration // since its tenure has ended, at least
	until time.Time
	// askable is true if its node is dead, a job's resume would find the call again, and every node refuses an early approval.
	askable bool
}

// is reports whether p is the call.
func (c underWay) is(p tool.Past) bool {
	return p.Outcome == events.CallUnknown && p.Tool == c.Tool && p.At.Equal(c.Began)
}

// asksAtOnce reports whether a person is asked now about a call that may repeat one of the open calls. Waiting would not spare her the
// question. She can deny it at once, and approve it only when the wait is over.
func asksAtOnce(calls []underWay, open []tool.Past) bool {
	if slices.ContainsFunc(calls, func(c underWay) bool { return !c.askable }) {
		return false
	}

	return slices.ContainsFunc(calls, func(c underWay) bool { return slices.ContainsFunc(open, c.is) })
}

// findUnderWay returns the calls in the attempt's conversation, or for its work's mail, that may still take effect. The
// last of them may do so longest.
func (w *Worker) findUnderWay(ctx context.Context, a *attempt) (calls []underWay) {
	if w.Memory == nil {
		return nil
	}

	mail := idsOf(a.todo)
	if a.due != nil { // its work may have had no conversation before the job gave it one
		mail = append(mail, a.due.Mail()...)
	}

	ctx, cancel := context.WithTimeout(ctx, readFor)
	defer cancel()
	for _, c := range w.Memory.Unreturned(ctx, a.box.m.Tenure, threadOf(a.todo[0].mail.Conversation), mail) {
		age := w.sinceTenure(a.box, c.Epoch) // the call began before that
		if left := c.Wait.Duration() - age; left > 0 {
			askable := a.box.provenDead(c.Epoch) && (a.due == nil || c.Thread != "") && w.HoldsApprovals()
			calls = append(calls, underWay{c, age, time.Now().Add(left), askable})
		}
	}
	slices.SortFunc(calls, func(c, d underWay) int { return c.until.Compare(d.until) })

	return calls
}

// awaitCall returns 0 if the attempt may begin, and otherwise when to look again: a former holder that lives records the result.
func (a *attempt) awaitCall() time.Duration {
	if len(a.underWay) == 0 {
		return 0
	}

	call := a.underWay[len(a.underWay)-1]
	if a.mustWait(call) {
		pause := min(max(call.age/8, readAgain), maxLookAgain, max(time.Until(call.until), time.Millisecond))
		a.noteAwaitedCall(pause)
		return pause
	}
	if call.age < resultGrace && !a.box.provenDead(call.Epoch) {
		return readAgain
	}

	return 0
}

// mustWait reports whether the attempt could act where no call can be held up, is known to need a call that acts, or
// would store an outcome as unknown that the call's holder may yet record.
func (a *attempt) mustWait(call underWay) bool {
	if a.agent.Acts || a.agent.Runner.Traits().OwnTools {
		return true
	}
	if a.due != nil {
		if makes, stores := a.due.Calls(); makes || (stores && !a.box.provenDead(call.Epoch)) {
			return true
		}
	}

	return a.box.gate.waitsFor(a.todo[0].seq) == preview.ForCall
}

// noteAwaitedCall notes that the attempt's mail waits for the calls under way, and is looked at again after pause.
func (a *attempt) noteAwaitedCall(pause time.Duration) {
	call := a.underWay[len(a.underWay)-1]
	if a.noteWait(preview.Delay{For: preview.ForCall, Until: call.until, Why: call.Tool}, pause) {
		a.log.Warn(logAwaitsCall, "tool", call.Tool, "called_at_epoch", call.Epoch, "at_most", time.Until(call.until).Round(time.Second),
			"do", "nothing: the turn acts when the result is recorded or the time is over, and other conversations go on now")
	}
}

// tellUnderWay says in the turn's earlier calls which of them may still take effect, and until when.
func (a *attempt) tellUnderWay() {
	for _, call := range a.underWay {
		a.turn.UnderWayUntil = call.until.Add(time.Second - 1).UTC().Truncate(time.Second)
		for i, p := range a.turn.Before {
			if call.is(p) {
				until := a.turn.UnderWayUntil.Format(time.RFC3339)
				a.turn.Before[i].Why = "it may still be under way until " + until + ", so a check before then may miss it"
			}
		}
	}
}

// dropKnownToJob leaves out the calls that the memory hands on although the resumed work has had them. Its job knows what
// people have decided about them since.
func (t *Turn) dropKnownToJob() {
	if t.Resume == nil {
		return
	}

	t.Before = slices.DeleteFunc(t.Before, func(p tool.Past) bool {
		same := func(q tool.Past) bool { return q.Tool == p.Tool && q.At.Equal(p.At) }
		i := slices.IndexFunc(t.Resume.Calls, same)

		return i >= 0 && !p.Approved && t.Resume.Calls[i].Outcome == p.Outcome // else the result has come since
	})
}

// acts reports whether a call could repeat the effect of an outside call, or have a colleague or a job do so. A person who
// takes a conversation is shown its unfinished calls, so a customer need not wait for her.
func acts(t tool.Tool, suspends bool) bool {
	return t.Outside || tool.Asks(t.Name) || (suspends && t.Name != tool.NameEscalate)
}

// awaitFormer ends the attempt in place of a call that acts.
func (c *fencedCalls) awaitFormer() error {
	c.awaited.Store(true)
	return errAwaitsCall
}

// failure returns the error that a job is to show. A wait for a call is none.
func (a *attempt) failure() error {
	if a.awaited {
		return nil
	}

	return a.err
}
