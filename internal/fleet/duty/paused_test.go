package duty_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/duty"
)

// TestUnwatchedTimeIsNoGrace proves that a removed seat's mail outlives any time in which
// nobody could have put the seat back, or nobody would have seen it: whatever stood still,
// the first tick behind it adds at most about one tick, and the grace goes on from there.
func TestUnwatchedTimeIsNoGrace(t *testing.T) {
	const long = 30 * time.Hour // longer than the grace
	for name, during := range map[string]struct {
		pause func(n *node)
		most  time.Duration // that the tick behind it may add
	}{
		"all is paused": {func(n *node) { n.faults.CutOff(true); n.w.pass(long); n.faults.CutOff(false) }, 0},
		"the broker is gone": {func(n *node) {
			n.faults.CutOff(true)
			n.ticks(int(long/usual.Tick), usual.Tick)
			n.faults.CutOff(false)
		}, 0},
		"the duty hangs": {func(n *node) { n.w.pass(long) }, usual.Tick * 9 / 8},
		"the view is behind": {func(n *node) {
			n.behind = true
			n.ticks(int(long/usual.Tick), usual.Tick)
			n.behind = false
		}, usual.Tick * 9 / 8},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorldOfDev(t)
				n := w.node("a", usual)
				w.apply()
				n.tick()
				n.ticks(8, usual.Tick)
				before, _ := w.saga("dev")
				during.pause(n)
				n.tick()
				after, _ := w.saga("dev")
				if added := after.Absent.Duration() - before.Absent.Duration(); before.Absent.Duration() != 2*time.Hour || added < 0 || added > during.most || w.kept("dev") != 1 {
					t.Fatalf("%v were observed, and %v of the pause count; %d mails are kept", before.Absent.Duration(), added, w.kept("dev"))
				}
				n.ticks(86, usual.Tick)
				if w.kept("dev") != 1 {
					t.Error("deleted before the rest of the grace was over")
				}
				n.ticks(3, usual.Tick)
				if w.kept("dev") != 0 {
					t.Error("kept for longer than the rest of the grace")
				}
			})
		})
	}
}

// TestPauseOfOneTick proves the same where the grace is shorter than a tick: there the
// bound of one tick alone would not help.
func TestPauseOfOneTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldOfDev(t)
		short := usual
		short.Grace = time.Minute
		n := w.node("a", short)
		w.apply()
		n.tick()
		n.faults.CutOff(true)
		w.pass(short.Tick)
		n.faults.CutOff(false)
		n.tick()
		if s, _ := w.saga("dev"); s.Absent != 0 || w.kept("dev") != 1 {
			t.Fatalf("a pause counts for %v; %d mails are kept", s.Absent.Duration(), w.kept("dev"))
		}
		n.ticks(1, short.Tick)
		if w.kept("dev") != 0 {
			t.Error("not retired after a tick that was watched")
		}
	})
}

// TestPauseBehindAMark proves that who adds a seat back, and who resumes a retirement
// that was left, count no pause either: what began to delete may only have been paused
// along with them.
func TestPauseBehindAMark(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldOfDev(t)
		a, b := w.node("a", usual), w.node("b", usual)
		w.apply()
		a.cross = func(what string) {
			if what == "before empty" {
				a.faults.CutOff(true) // dead, right behind its mark
			}
		}
		if _, err := a.mailboxes.Retire(t.Context(), "dev", true); err == nil {
			t.Fatal("the mark was not left")
		}
		left, _ := w.saga("dev")
		b.tick() // sees it
		b.faults.CutOff(true)
		w.pass(2 * usual.ResumeAfter)
		b.faults.CutOff(false)
		b.tick()
		if s, _ := w.saga("dev"); s.Last != left.Last {
			t.Errorf("resumed after a pause: %s by %s", s.Step, s.By)
		}
		b.ticks(2, usual.ResumeAfter)
		if s, _ := w.saga("dev"); s.Last == left.Last {
			t.Error("never resumed")
		}
	})
}

// TestRetirementTakesHalfATTL proves that a retirement that has taken half a lease's TTL, of
// which its budget would allow more, goes on no further and deletes nothing (R6).
func TestRetirementTakesHalfATTL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorldOfDev(t)
		w.apply()
		n := w.node("a", usual)
		n.cross = func(what string) {
			if what == "after claim" {
				w.pass(ttl/2 + time.Second)
			}
		}
		if _, err := n.mailboxes.Retire(t.Context(), "dev", true); !errors.Is(err, duty.ErrTooLong) {
			t.Errorf("after more than half a TTL it says: %v", err)
		}
		if s, _ := w.saga("dev"); s.Marked() || w.kept("dev") != 1 {
			t.Errorf("it went on: %s, %d mails", s.Step, w.kept("dev"))
		}
	})
}
