package turn

import "time"

// When a seat reflects (M9).
const (
	// reflectAfterIdle is how long a seat must have had no turn, and expect none.
	reflectAfterIdle = time.Minute
	// reflectWithin is how long reflection waits for such a gap. Then it goes ahead of mail.
	reflectWithin = time.Hour
	// reflectSlice bounds how long it stays ahead.
	reflectSlice = 5 * time.Minute
)

// loopState is all that the scheduler knows of a seat. A zero time means never.
type loopState struct {
	Boxes []boxState // by priority

	Stopping   bool      // the seat is being released
	Drop       bool      // an operator waits to drop mail
	Shut       bool      // no mail may be touched: a handoff, or an unproven lease
	Paused     bool      // by a person
	WaitUntil  time.Time // a rate limit or a budget allows no turn before
	Held       bool      // the whole seat, by a job or by lanes with one place
	Lanes      bool      // turns run beside the loop, which reads the control mailbox and the inbox into lanes
	Start      time.Time // with Lanes: when a run can start
	LastTurn   time.Time // when the last turn ended
	Reflecting bool
	Pending    time.Time // since when reflection has had work
	SliceEnd   time.Time // until when reflection is ahead of mail
}

// boxState is what the scheduler knows of one mailbox.
type boxState struct {
	Control    bool // its new mail is taken even while no turn may start
	Background bool // its turns yield to other work

	Unknown bool      // it may have new mail
	New     bool      // it has
	Stale   bool      // it holds mail behind a job that no longer holds the seat
	Due     time.Time // of the earliest open mail
	Post    time.Time // of the earliest reply to deliver
	Tidy    time.Time // when settled mail is to be purged
	Count   time.Time // when its mail is to be counted
	Backoff time.Time // the broker failed, so nothing is tried before
}

// verb is a kind of action.
type verb string

const (
	doWait    verb = "wait" // for an event, or until a time
	doStop    verb = "stop"
	doDrop    verb = "drop"
	doPreempt verb = "preempt" // end the reflection under way
	doFree    verb = "free"
	doPost    verb = "post"
	doPeek    verb = "peek" // find out whether there is new mail
	doWork    verb = "work"
	doRead    verb = "read" // sort mail into lanes, and start what can start
	doStart   verb = "start"
	doReceive verb = "receive" // take new control mail, and start nothing
	doPromote verb = "promote" // put reflection ahead of mail
	doReflect verb = "reflect"
	doTidy    verb = "tidy"
	doCount   verb = "count"
)

// action is the next thing for a seat's loop to do.
type action struct {
	Verb  verb
	Box   int       // index into Boxes
	Until time.Time // of doWait
}

// next decides what a seat does now. Without lanes an agent does one thing at a time, so whatever needs the
// agent or the gate preempts a reflection first.
func next(s loopState, now time.Time) action {
	a := (&scheduler{loopState: s, now: now}).choose()
	exclusive := a.Verb == doStop || a.Verb == doDrop && !s.Lanes || a.Verb == doWork || a.Verb == doReceive
	if s.Reflecting && (exclusive || s.Shut || s.Paused) {
		return action{Verb: doPreempt}
	}
	return a
}

// scheduler is one evaluation of next.
type scheduler struct {
	loopState
	now  time.Time
	wake time.Time // the earliest time that was not reached
}

// reached reports whether t has come, and otherwise arranges to wake up then.
func (s *scheduler) reached(t time.Time) bool {
	if t.After(s.now) {
		s.wake = earlier(s.wake, t)
		return false
	}
	return !t.IsZero()
}

// before reports whether t lies ahead, and if so arranges to wake up then.
func (s *scheduler) before(t time.Time) bool { return !t.IsZero() && !s.reached(t) }

// earlier returns the earlier of two times, where zero means never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

func (s *scheduler) choose() action {
	switch {
	case s.Drop: // even when stopping, because its sender waits for an answer
		return action{Verb: doDrop}
	case s.Stopping:
		return action{Verb: doStop}
	}
	turns := !s.Shut && !s.Paused && !s.before(s.WaitUntil)
	reflects := turns && !s.Held && !s.Pending.IsZero()
	ahead := reflects && s.before(s.SliceEnd)
	if reflects && !ahead && s.reached(s.Pending.Add(reflectWithin)) {
		return action{Verb: doPromote}
	}
	for i, b := range s.Boxes {
		switch {
		case s.Shut || s.before(b.Backoff):
		case s.reached(b.Count): // ahead of turns, because a busy seat has the most to lose
			return action{Verb: doCount, Box: i}
		case !b.Background && s.Lanes:
			if v := s.laned(b); v != doWait {
				return action{Verb: v, Box: i}
			}
		case !b.Background:
			if v := s.foreground(b, turns && !ahead, !ahead); v != doWait {
				return action{Verb: v, Box: i}
			}
		case !s.Reflecting && (b.Unknown || b.New || s.reached(b.Due)) && reflects && (ahead || s.idle()):
			return action{Verb: doReflect, Box: i}
		}
	}
	for i, b := range s.Boxes {
		if !s.before(b.Backoff) && s.reached(b.Tidy) {
			return action{Verb: doTidy, Box: i}
		}
	}
	if s.reached(s.Start) {
		return action{Verb: doStart}
	}
	return action{Verb: doWait, Until: s.wake}
}

// foreground returns what a mailbox needs, given whether turns may start and whether control mail is taken.
func (s *scheduler) foreground(b boxState, turns, control bool) verb {
	reads := turns || b.Control && control
	switch {
	case s.reached(b.Post):
		return doPost
	case turns && b.Stale:
		return doFree
	case turns && (b.New || s.reached(b.Due)):
		return doWork
	case reads && b.New:
		return doReceive
	case reads && b.Unknown:
		return doPeek
	}
	return doWait
}

// laned returns what a mailbox needs that is read into lanes. That goes on while no turn may start, so that the
// results of jobs are recorded, and people see who waits.
func (s *scheduler) laned(b boxState) verb {
	switch {
	case s.reached(b.Post):
		return doPost
	case b.Stale:
		return doFree
	case b.Unknown || s.reached(b.Due):
		return doRead
	}
	return doWait
}

// idle reports whether the seat is in a gap that is long enough to begin a reflection.
func (s *scheduler) idle() bool {
	for _, b := range s.Boxes {
		if !b.Background && (b.New || b.Unknown || !b.Due.IsZero() && b.Due.Sub(s.now) <= reflectAfterIdle) {
			return false
		}
	}
	return (s.Start.IsZero() || s.Start.Sub(s.now) > reflectAfterIdle) && s.reached(s.LastTurn.Add(reflectAfterIdle))
}
