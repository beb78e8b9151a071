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
func (s *Started) Renewed() {
	s.leased.mu.Lock()
	defer s.leased.mu.Unlock()
	for control, owner := range s.leased.keepers {
		s.tell(control, owner)
	}
}

// Claimed is Renewed for an owner whose programs were started before its lease began.
func (s *Started) Claimed(owner string) {
	s.leased.mu.Lock()
	defer s.leased.mu.Unlock()
	for control, of := range s.leased.keepers {
		if of == owner {
			s.tell(control, owner)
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
	s.tell(control, owner)
}

func (s *Started) removeKeeper(control *os.File) {
	s.leased.mu.Lock()
	defer s.leased.mu.Unlock()
	delete(s.leased.keepers, control)
}

// tell tells one keeper how long its program may run. The caller holds leased.mu.
func (s *Started) tell(control *os.File, owner string) {
	if s.Lasts == nil {
		return
	}
	left, known := s.Lasts(owner)
	if !known {
		return // the program ends with the lease that its keeper knows of
	}
	send(control, newOrder(orderLease, sinceBoot()+left))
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
