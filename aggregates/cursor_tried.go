package aggregates

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// Limits for what a cursor records about attempts that settled nothing. Together with all open
// mail, the record must fit into one message of the broker.
const (
	// MaxTried is how many entries one cursor keeps. Past it the oldest message's
	// go first; how many attempts there were is counted all the same (D3).
	MaxTried = 500
	// maxTriedOfOne is how many of them one message has, the newest.
	maxTriedOfOne = 4
	// maxTriedWhy is what is kept of a reason, in bytes.
	maxTriedWhy = 200
	// maxFailedWhy is the same for the newest failure.
	maxFailedWhy = 1000
)

// addTried appends one ended attempt. What ends as the one before did, under the
// same tenure and for the same reason, is counted there.
func addTried(all []events.Tried, t events.Tried) []events.Tried {
	end, _ := slices.BinarySearchFunc(all, t.Seq+1, func(have events.Tried, seq uint64) int {
		if have.Seq < seq {
			return -1
		}
		return 1
	})
	begin := end
	for begin > 0 && all[begin-1].Seq == t.Seq {
		begin--
	}
	if end > begin {
		if last := all[end-1]; last.Epoch == t.Epoch && last.End == t.End && last.Why == t.Why {
			t.Count += last.Count
			all[end-1] = t
			return all
		}
	}
	all = slices.Insert(all, end, t)
	if end-begin >= maxTriedOfOne {
		all = slices.Delete(all, begin, begin+1)
	}
	return all[max(0, len(all)-MaxTried):]
}

// forget drops what is told of a message that is settled.
func forget(all []events.Tried, seq uint64) []events.Tried {
	return slices.DeleteFunc(all, func(t events.Tried) bool { return t.Seq == seq })
}

// failure returns what a cursor keeps of a failed attempt on these messages.
func failure(open []events.OpenMail, seqs []uint64, cmd SettleMail) events.FailedAttempt {
	f := events.FailedAttempt{Seqs: seqs, Why: events.Shorten(cmd.Why, maxFailedWhy), At: cmd.At, Epoch: cmd.Epoch}
	for _, seq := range seqs {
		o, _ := OpenMail(open, seq)
		f.Attempt = max(f.Attempt, o.Attempts)
	}
	if cmd.Free { // it was refunded
		f.Attempt++
	}
	return f
}

// inherited returns the failure that the tenure "to" takes over from the tenure "from". It is empty if "from"
// did not keep the failure up to date.
func inherited(f events.FailedAttempt, from, to uint64) events.FailedAttempt {
	if f.Epoch != from || len(f.Seqs) == 0 {
		return events.FailedAttempt{}
	}
	f.Epoch = to
	return f
}

// unfinished is the reason of an attempt whose process recorded none.
const unfinished = "it did not finish: its node stopped, died or lost the seat"

// Failure returns the newest failed attempt on a message, or on any message of the mailbox if seq
// is 0. found is false if no attempt has failed since a turn completed.
func Failure(c events.CursorSnapshot, seq uint64) (f events.FailedAttempt, found bool) {
	if c.Failed.Epoch == c.Epoch && len(c.Failed.Seqs) > 0 && (seq == 0 || slices.Contains(c.Failed.Seqs, seq)) {
		return c.Failed, true
	}
	for _, t := range c.Tried {
		if seq != 0 && t.Seq != seq || found && t.Seq != f.Seqs[0] && t.At.Before(f.At) {
			continue
		}
		found, f = true, events.FailedAttempt{Seqs: []uint64{t.Seq}, Why: t.Why, At: t.At}
		if t.End == events.AttemptUnfinished {
			f.Why = unfinished
		}
		o, _ := OpenMail(c.Open, t.Seq)
		if f.Attempt = o.Attempts; o.Running {
			f.Attempt--
		}
	}
	return f, found
}

// LastCounted returns when the last attempt on a message failed that has counted. f is its Failure, which may be that of an
// early attempt.
func LastCounted(c events.CursorSnapshot, seq uint64, f events.FailedAttempt) time.Time {
	if o, _ := OpenMail(c.Open, seq); f.Attempt > o.Attempts {
		for _, t := range slices.Backward(c.Tried) {
			if t.Seq == seq {
				return t.At
			}
		}
	}

	return f.At
}

// OpenMail returns a message of a cursor's Open, and whether it is there.
func OpenMail(open []events.OpenMail, seq uint64) (m events.OpenMail, found bool) {
	i, found := find(open, seq)
	if found {
		m = open[i]
	}
	return m, found
}

// Backoff is how long a message waits after that many attempts. The 25 of its budget take
// six and a half hours, longer than providers are usually away.
func Backoff(attempts int) time.Duration {
	return timing.Backoff(attempts-1, 500*time.Millisecond, 30*time.Minute)
}

// soonest bounds how long failed mail waits at a new holder, where it may not fail.
const soonest = time.Minute

// TriedAgain returns when a message that failed is tried again by the tenure that began at since.
func TriedAgain(attempts int, failed, since time.Time) time.Time {
	if since.After(failed) {
		return since.Add(min(Backoff(attempts), soonest))
	}
	return failed.Add(Backoff(attempts))
}
