package seat

import (
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// NotHeldError: this node may not act for the seat, because the tenure is no longer its own, or
// never was.
type NotHeldError struct {
	Handle string
	Epoch  uint64 // that was asked about; 0: any
}

func (e *NotHeldError) Error() string {
	if e.Epoch == 0 {
		return fmt.Sprintf("seat %q is not owned here", e.Handle)
	}
	return fmt.Sprintf("seat %q is not owned here at epoch %d", e.Handle, e.Epoch)
}

// StaleError: this node holds the seat, but its last renewal failed (A2) or is too old to start a turn (A1), or its
// pulse is stale. The next renewal that succeeds ends this.
type StaleError struct {
	Handle string
	Age    time.Duration // of the newest proof
}

func (e *StaleError) Error() string {
	return fmt.Sprintf("seat %q was last proven to be held %v ago: no turn starts until a renewal succeeds", e.Handle, e.Age.Round(time.Millisecond))
}

// StoppedError: a person stopped the seat's turn in flight (F4). The seat is
// still held.
type StoppedError struct{ Handle string }

// StoppedByPerson distinguishes this error from that of a seat that moved.
func (e *StoppedError) StoppedByPerson() {}

func (e *StoppedError) Error() string {
	return fmt.Sprintf("a person stopped the turn in flight on seat %q", e.Handle)
}

// MayStart says whether a turn may start on the seat now, and under which
// epoch: only while the newest stored renewal was sent within one
// heartbeat, so that the turn is owned for at least TTL − heartbeat (A1), and while the pulse of a
// quick seat is fresh. The error is *NotHeldError or *StaleError. It judges the lease alone: a seat that sleeps
// has no inbox to ask, and its inbox waits until component.Held.Established.
func (x *holdings) MayStart(handle string) (uint64, error) {
	epoch, err := x.mayStart(handle)
	x.observeDenial(GateAdmission, err)
	return epoch, err
}

func (x *holdings) mayStart(handle string) (uint64, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	s, ok := x.held[handle]
	if !ok || !s.runs() || x.withdrawn.Load() {
		return 0, &NotHeldError{Handle: handle}
	}
	if x.paused(s) {
		return 0, &StaleError{handle, clock.HolderElapsed(x.pulse.proved, x.deps.Now())}
	}
	age := clock.HolderElapsed(s.good, x.deps.Now())
	if age <= x.cfg.Heartbeat() && !s.unrenewed {
		return s.tenure.Epoch, nil
	}
	if !s.stale {
		s.stale = true
		x.log.Warn(logAdmissionStale, keySeat, handle, keyEpoch, s.tenure.Epoch, "age", age)
	}
	return 0, &StaleError{handle, age}
}

// Fence says whether a turn that started under epoch may go on. A turn asks at the
// start of every round and before each call (F2). Fence refuses if the seat's epoch has
// changed, or if the time that the last renewal bought is over, which it checks on each
// call. It does not refuse because the broker does not answer, or because a teardown
// cannot be proven (F3). The error is *NotHeldError, or *StoppedError, which is checked
// last (F4).
//
// While the pulse of a quick seat is stale, Fence waits: until it is renewed or the tenure is lost, which takes at most the TTL.
func (x *holdings) Fence(handle string, epoch uint64) error {
	err := x.fence(handle, epoch)
	x.observeDenial(GateFence, err)
	return err
}

func (x *holdings) fence(handle string, epoch uint64) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	for ; ; x.unpaused.Wait() {
		s, ok := x.held[handle]
		switch {
		case !ok || s.tenure.Epoch != epoch:
			return &NotHeldError{handle, epoch}
		case s.phase == letGo || s.phase == flushed || s.over || x.expired(s):
			return &NotHeldError{handle, epoch}
		case x.paused(s) && s.mode == component.Fenced: // its teardown waits for the turn
			return &NotHeldError{handle, epoch}
		case x.paused(s): // before stopped, which lets the seat post
		case s.stopped:
			return &StoppedError{handle}
		default:
			return nil
		}
	}
}

// expired says whether the tenure's bought time is over by the holder's clocks.
// The caller holds x.mu.
func (x *holdings) expired(s *holding) bool { return x.expiredAt(s, x.deps.Now()) }

func (x *holdings) expiredAt(s *holding, now clock.Instant) bool {
	return clock.HolderElapsed(s.good, now) >= x.cfg.TTL
}

// StopTurn closes the fence of the seat's turn in flight on behalf of a person,
// until ResumeTurns; ownership is checked first (F4).
func (x *holdings) StopTurn(handle string) { x.setStopped(handle, true) }

// ResumeTurns ends StopTurn.
func (x *holdings) ResumeTurns(handle string) { x.setStopped(handle, false) }

func (x *holdings) setStopped(handle string, stopped bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if s, ok := x.held[handle]; ok {
		s.stopped = stopped
	}
}
