package subprocess

import (
	"encoding/binary"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// A program must not outlive the lease of its seat, even if the node hangs or is suspended and
// cannot end it. So the node tells each keeper how long the lease lasts, again after every
// renewal. When that time is over, the keeper ends the program.

// Lasts returns how much longer the lease of an owner lasts (see Program.Of). known is false if
// this node does not hold the lease.
type Lasts func(owner string) (left time.Duration, known bool)

// leased has the keepers that this process talks to: the owner of each one's program, by its control
// pipe. The lock is not that of Started, which is held while the disk is written: renewals do not wait for that.
type leased struct {
	mu      sync.Mutex
	keepers map[*os.File]string
}

// Renewed tells all keepers how long their programs may run. Call it after each renewal. It does not block.
func (s *Started) Renewed() { s.tellAll(orderLease, s.Lasts) }

// Pulsed tells the keepers of quick owners when to pause their programs. Call it after each renewal of the pulse. It does not block.
func (s *Started) Pulsed() { s.tellAll(orderPulse, s.Fresh) }

func (s *Started) tellAll(what byte, lasts Lasts) {
	s.leased.mu.Lock()
	defer s.leased.mu.Unlock()
	for control, owner := range s.leased.keepers {
		tell(control, owner, what, lasts)
	}
}

// Claimed is Renewed and Pulsed for an owner whose programs were started before its lease began.
func (s *Started) Claimed(owner string) {
	s.leased.mu.Lock()
	defer s.leased.mu.Unlock()
	for control, of := range s.leased.keepers {
		if of == owner {
			s.tellBoth(control, owner)
		}
	}
}

func (s *Started) addKeeper(control *os.File, owner string) {
	s.leased.mu.Lock()
	defer s.leased.mu.Unlock()
	if s.leased.keepers == nil {
		s.leased.keepers = map[*os.File]string{}
	}
	s.leased.keepers[control] = owner
	s.tellBoth(control, owner)
}

func (s *Started) removeKeeper(control *os.File) {
	s.leased.mu.Lock()
	defer s.leased.mu.Unlock()
	delete(s.leased.keepers, control)
}

func (s *Started) tellBoth(control *os.File, owner string) {
	tell(control, owner, orderPulse, s.Fresh)
	tell(control, owner, orderLease, s.Lasts)
}

// tell tells one keeper a deadline. The caller holds leased.mu.
func tell(control *os.File, owner string, what byte, lasts Lasts) {
	if lasts == nil {
		return
	}
	now := sinceBoot() // first, so that a freeze of the node in between cannot extend the deadline
	left, known := lasts(owner)
	if !known {
		return // the deadline that the keeper knows of holds
	}
	send(control, newOrder(what, max(now+left, 1))) // zero would be none
}

// send writes an order to a keeper, or nothing if the pipe is full: then the keeper is suspended or gone,
// and must not hold up the node.
func send(control *os.File, order []byte) {
	if pipe, err := control.SyscallConn(); err == nil {
		_ = pipe.Write(func(fd uintptr) bool { _, _ = unix.Write(int(fd), order); return true })
	}
}

// order is what the node writes to a keeper: what to do, and until when, by sinceBoot.
type order [9]byte

func newOrder(what byte, until time.Duration) []byte {
	return newMessage(what, uint64(until))
}

func newMessage(what byte, number uint64) []byte {
	return binary.LittleEndian.AppendUint64([]byte{what}, number)
}

func (o order) what() byte { return o[0] }

func (o order) number() uint64 { return binary.LittleEndian.Uint64(o[1:]) }

func (o order) until() time.Duration { return time.Duration(o.number()) }

// sinceBoot is a clock that the node and its keepers share. It also runs while the machine is suspended.
func sinceBoot() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(bootClock, &t) // every supported kernel has it
	return time.Duration(t.Nano())
}
