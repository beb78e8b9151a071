package program

import (
	"slices"
	"time"
)

// LimitExtraPrograms is the name of the limit on a node's programs.
const LimitExtraPrograms = "seat.extra_programs"

const (
	// waitsFor is how long a seat that was refused counts as waiting. It asks again well within that.
	waitsFor = time.Second
	// spareAfter is how long a program must have been idle before it is ended for a seat that has about as many.
	spareAfter = time.Second
)

// A slot is what one running program of a seat holds. Its index names the program's folders.
type slot struct {
	programs *Programs
	seat     *seatPrograms
	index    int
	private  bool // see seatPrograms
}

// takeSlot takes the seat's lowest free slot from first on. The caller holds mu.
func (ps *Programs) takeSlot(s *seatPrograms, private bool, first int) slot {
	i := first
	for i < len(s.slots) && s.slots[i] {
		i++
	}
	if i >= len(s.slots) {
		s.slots = append(s.slots, make([]bool, i+1-len(s.slots))...)
	}
	if s.slots[i] = true; private {
		s.private++
	}
	ps.count(s, 1, 0)
	return slot{ps, s, i, private}
}

// release gives up the slot of a program that has ended, or never started.
func (at slot) release() {
	at.programs.mu.Lock()
	defer at.programs.mu.Unlock()
	at.free()
}

func (at slot) free() {
	if at.seat.slots[at.index] = false; at.private {
		at.seat.private--
	}
	at.programs.count(at.seat, -1, 0)
	if p := &at.programs.places; p.freed != nil {
		close(p.freed)
		p.freed = nil
	}
}

// places bounds the programs of a node beyond each seat's first.
type places struct {
	wake    func(handle string) // nil: there is no bound
	size    int
	used    int
	waiting []waiter      // longest first
	freed   chan struct{} // closed when a slot is released; nil if no turn waits for that
}

// waiter is a seat that was refused a place.
type waiter struct {
	handle string
	asked  time.Time // last
}

// spare reports whether there is a place that no seat waits for.
func (p *places) spare() bool {
	p.expire()
	return p.wake == nil || p.size-p.used > len(p.waiting)
}

func (p *places) expire() {
	p.waiting = slices.DeleteFunc(p.waiting, func(w waiter) bool { return time.Since(w.asked) > waitsFor })
}

// held is how many programs the seat runs or has been promised.
func (s *seatPrograms) held() int {
	if s == nil {
		return 0
	}
	return max(s.running, s.reserved)
}

// count changes what a seat has, and wakes the seat that is next in line if that may help it. The caller holds mu.
func (ps *Programs) count(s *seatPrograms, running, reserved int) {
	p := &ps.places
	p.used -= max(s.held()-1, 0)
	s.running, s.reserved = s.running+running, s.reserved+reserved
	p.used += max(s.held()-1, 0)
	ps.prune(s)
	if p.expire(); len(p.waiting) > 0 && (p.used < p.size || reserved < 0) {
		p.wake(slices.MinFunc(p.waiting, func(a, b waiter) int { return ps.bySeat[a.handle].held() - ps.bySeat[b.handle].held() }).handle)
	}
}

// Limit bounds the node's programs beyond each seat's first, idle ones included, to extra. Where seats compete, the one
// that has fewest comes first, and among equals the one that has waited longest. needs reports whether each turn of a
// seat needs a program. wake tells a seat to ask again, and must not block. The result is the Reserve of a turn.Limit.
func (ps *Programs) Limit(extra int, needs func(handle string) bool, wake func(handle string)) func(handle string, running int) (release func(), ok bool) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.places.size, ps.places.wake = extra, wake
	return func(handle string, _ int) (func(), bool) {
		if !needs(handle) {
			return nil, true
		}
		return ps.reserve(handle)
	}
}

func (ps *Programs) reserve(handle string) (release func(), ok bool) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	p, s := &ps.places, ps.seatOf(handle)
	p.expire()
	ask := placeRequest{Reserved: s.reserved, Running: s.running, Free: p.size - p.used}
	mine := slices.IndexFunc(p.waiting, func(w waiter) bool { return w.handle == handle })
	for i, w := range p.waiting {
		if i != mine {
			ask.Rivals = append(ask.Rivals, rival{Held: ps.bySeat[w.handle].held(), Earlier: mine < 0 || i < mine})
		}
	}
	if !ask.granted() {
		if mine < 0 {
			mine, p.waiting = len(p.waiting), append(p.waiting, waiter{handle: handle})
		}
		if p.waiting[mine].asked = time.Now(); s.reserved >= s.running {
			ps.evictFor(s)
		}
		return nil, false
	}
	if mine >= 0 {
		p.waiting = slices.Delete(p.waiting, mine, mine+1)
	}
	ps.count(s, 0, 1)
	return func() {
		ps.mu.Lock()
		defer ps.mu.Unlock()
		ps.count(s, 0, -1)
	}, true
}

// placeRequest is what decides whether a seat may start another turn.
type placeRequest struct {
	Reserved int // turns that it runs
	Running  int // programs that it has, idle ones included
	Free     int // places
	Rivals   []rival
}

// rival is another seat that waits for a place.
type rival struct {
	Held    int
	Earlier bool // it has waited longer
}

// granted leaves a place for each rival that comes first. A seat keeps an idle program from a rival that would end up
// with as many, since passing it back and forth would restart it for every turn.
func (r placeRequest) granted() bool {
	if r.Reserved == 0 {
		return true
	}
	grows, ahead := r.Reserved >= r.Running, 0
	for _, other := range r.Rivals {
		if other.Held < r.Reserved || grows && other.Held == r.Reserved && other.Earlier {
			ahead++
		}
	}
	if grows {
		return r.Free > ahead
	}
	return ahead == 0 || r.Free >= ahead
}

// evictFor ends the longest idle program of another seat whose place s should get. The caller holds mu.
func (ps *Programs) evictFor(s *seatPrograms) {
	var oldest *keptProgram
	for _, other := range ps.bySeat {
		stay := other.running
		for _, p := range other.kept {
			if p.users == 0 && p.retired.Err() != nil {
				stay--
			}
		}
		if other == s || stay <= max(other.reserved, 1) {
			continue
		}
		for _, p := range other.kept {
			spare := p.users == 0 && p.retired.Err() == nil && (stay > s.held()+1 || time.Since(p.idleSince) >= spareAfter)
			if spare && (oldest == nil || p.idleSince.Before(oldest.idleSince)) {
				oldest = p
			}
		}
	}
	if oldest != nil {
		oldest.retire()
	}
}
