package repository

import (
	"cmp"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/internal/job/forge"
)

const (
	// settleTime is how long after a change another may still get the same time stamp.
	settleTime = 2 * time.Second

	maxRest        = 15 * time.Minute
	commentsToRest = 100 // a thread rests between two reads for one minute per this many comments
	maxChecksPause = 5 * time.Minute

	lateTime     = 10 * time.Minute // how long after a change a missing labelling is looked for
	crowdedPause = 10 * time.Minute // between two reads of all threads, while the pull requests are too many to list
	quietTime    = 3 * time.Hour    // after which an unchanged thread is read again
	quietPause   = 5 * time.Minute  // between two such reads, which would otherwise all fall into one hour
)

// A stamp is when an issue and its open pull request were last changed, by the forge's clock.
type stamp struct{ issue, pull int64 }

// A watch is what a poller remembers of one labelled issue. It decides when that is read again. Its times are the node's.
type watch struct {
	stamp   stamp
	changed time.Time // when the stamp was first seen
	read    time.Time // when the last whole read of the thread began
	rest    time.Time // nothing is read before
	checked time.Time

	branch string // of the issue, if its thread was read
	head   string // the commit whose checks may start a round; "" for none
	round  round

	// These are as the thread was last read.
	unwanted bool
	stop     stop

	logged   int64 // the last labelling that the node log calls ignored
	ignores  int   // reads in a row that found no labelling that counts
	failures int   // in a row
	// failure, checksFailure and ignored are what the seat's channel error says of the issue.
	failure, checksFailure, ignored error
}

func (w *watch) see(s stamp, now time.Time) {
	if s != w.stamp {
		w.stamp = s
		w.changed = now
		w.read = time.Time{}
	}
}

// readWhole notes a read, unless the labelling may have yet to show.
func (w *watch) readWhole(t *thread, began time.Time) {
	if t.labelling.ID != 0 || began.Sub(w.changed) >= lateTime {
		w.read = began
	}
}

// wants reports whether nothing is known against the work on some mail. w is nil for an issue that was not listed.
func (w *watch) wants(mail []string) bool { return w != nil && !w.unwanted && !w.stop.endsAll(mail...) }

// restsForSize reports whether only the length of the thread can make it rest.
func (w *watch) restsForSize() bool { return w.failure == nil && w.ignores == 0 }

// threadDue is true after a change, and once more when no other change can hide behind its stamp.
func (w *watch) threadDue(now time.Time) bool {
	settled := w.changed.Add(settleTime)
	return w.read.IsZero() || w.read.Before(settled) && !now.Before(settled)
}

// checksDue asks less often the longer nothing has happened. Checks change no stamp, and may be run again at any time.
func (w *watch) checksDue(now time.Time) bool {
	return w.head != "" && now.Sub(w.checked) >= min(now.Sub(w.changed)/8, maxChecksPause)
}

// ended notes how the work on the issue went. An issue that keeps failing rests for longer each time.
func (w *watch) ended(err error, poll time.Duration, now time.Time) {
	w.failure = err
	switch {
	case err == nil:
		w.failures = 0
	case errors.Is(err, forge.ErrTooLong):
		w.rest = now.Add(maxRest)
	default:
		w.rest = now.Add(backoff(poll, w.failures))
		w.failures++
	}
}

func backoff(poll time.Duration, times int) time.Duration {
	return min(poll<<min(times, 10), maxChecksPause)
}

func (w *watch) trouble() error {
	if w.head == "" {
		return cmp.Or(w.failure, w.ignored)
	}
	return cmp.Or(w.failure, w.checksFailure)
}
