package handoff

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

// A node can look healthy and take no seat: it renews its presence, but its claims are not
// answered, or its agents do not start. No node serves a seat that is handed to it until the
// reservation ends. So a target that did not take a seat which was released to it counts as
// withdrawn here, as if it had said so itself (P8): it has no share, and is handed nothing.
// After a pause it is tried again. The pause doubles with each failure in a row.

// maxPauses bounds the doubling.
const maxPauses = 6

// failure is what a target did not take.
type failure struct {
	times int       // in a row
	until time.Time // it counts as withdrawn
}

// notTaken records that a handoff was abandoned, by any node.
func (r *Runner) notTaken(e events.HandoffAbandoned) {
	if e.Step != events.StepReleased {
		return // it was not the target's turn
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.failing[e.To]
	if time.Now().Before(f.until) {
		return // one of several that it was handed together
	}
	pause := r.TTL << f.times
	r.failing[e.To] = failure{min(f.times+1, maxPauses), time.Now().Add(pause)}
	if e.From == r.Self {
		r.Log.Warn(logTargetFailed, "target", e.To, keySeat, e.Handle, "pause", pause,
			"do", "see on the target why its claims are not answered or its agents do not start")
	}
}

// took records that a process has brought a seat up.
func (r *Runner) took(by events.Incarnation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.failing, by)
}

// Failing returns the processes that lately did not take a seat that was handed to them, or
// are letting a reservation expire now.
func (r *Runner) Failing() map[events.Incarnation]bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	failing := r.overdue()
	for by, f := range r.failing {
		switch now := time.Now(); {
		case now.Before(f.until):
			failing[by] = true
		case now.After(f.until.Add(r.TTL << f.times)): // the next failure starts a new row
			delete(r.failing, by)
		}
	}
	return failing
}

// overdue lists the targets of handoffs whose seats are released, and reserved no longer.
// The caller holds r.mu.
func (r *Runner) overdue() map[events.Incarnation]bool {
	late := map[events.Incarnation]bool{}
	for _, f := range r.folds {
		if f.state.Open() && f.state.Step() == events.StepReleased {
			age, known := r.Unseen(f.state.Last)
			if known && age > f.state.Patience.Claim.Duration() {
				late[f.state.To] = true
			}
		}
	}
	return late
}

// A target that declined is not asked again for a TTL: the reason it gave seldom
// passes sooner, and each asking costs the log two events. Meanwhile the seat goes
// on where it is.

// decline is what a process declined: that seat, or with no handle all of them.
type decline struct {
	by     events.Incarnation
	handle string
}

// declined takes in that a target would not have a seat that was offered from here.
func (r *Runner) declined(e events.HandoffDeclined) {
	if e.From != r.Self {
		return
	}
	what := decline{by: e.To}
	if e.Cause == events.DeclineReplaced || e.Cause == events.DeclineUnproven { // the others are about the node
		what.handle = e.Handle
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	for old, at := range r.refused {
		if now.Sub(at) > r.TTL {
			delete(r.refused, old)
		}
	}
	r.refused[what] = now
}

// Declined says whether that process declined the seat, or all of them, less
// than a TTL ago.
func (r *Runner) Declined(handle string, by events.Incarnation) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, what := range []decline{{by: by}, {by, handle}} {
		if at, ok := r.refused[what]; ok && time.Since(at) <= r.TTL {
			return true
		}
	}
	return false
}
