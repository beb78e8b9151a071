package turn

import (
	"cmp"
	"time"

	"github.com/seat-tenure/tenure/sagas"
)

// A Limit narrows a seat that runs several turns at once. The seat's loop asks it before each turn.
type Limit struct {
	// Name is what `tenure seat explain` gives as the reason, such as "seat.extra_programs".
	Name string
	// Reserve reports whether the seat may start a turn beside those that are running, and must not block. If it may,
	// release is called once when that turn is over, unless it is nil. After a refusal the loop asks again when a turn
	// of the seat ends, on Inboxes.Wake, and four times a second.
	Reserve func(handle string, running int) (release func(), ok bool)
}

// LimitConcurrency is the name of the limit that the role sets itself.
const LimitConcurrency = "concurrency"

// Load is what a seat on this node is working on.
type Load struct {
	Running     int // turns
	Concurrency int
	// Counted is false for a seat that does not read ahead, so that what waits is unknown: it runs one turn at a time, or
	// is about to move.
	Counted bool
	Held    int           // conversations that a sandbox holds; each takes the place of a turn
	Waiting int           // conversations whose mail is due, and in which no turn runs
	Since   time.Time     // when the longest of those waits began; zero if none waits
	Waited  time.Duration // how long it has lasted
	Limit   string        // the name of the Limit that they wait for; "" for none
}

// Load returns the load of a seat. found is false if the seat neither is up nor sleeps here.
func (x *Inboxes) Load(handle string) (load Load, found bool) {
	if x.Sleepers != nil && x.Sleepers.Asleep(handle) {
		n := x.worker.concurrency(handle)
		return Load{Concurrency: n, Counted: n > 1}, true
	}

	b := x.of(handle)
	if b == nil {
		return load, false
	}
	if l := b.lanes.Load(); l != nil {
		load = l.load()
		if holds, _ := b.gate.watch(); !holds.Lift(sagas.HoldPause).Free() {
			load = Load{Held: load.Held}
		}
	}
	if n := b.gate.awaited(); n > 0 {
		load.Waiting, load.Limit = max(load.Waiting, n), cmp.Or(load.Limit, LimitFormerCall)
	}
	load.Running, load.Concurrency = b.gate.turns(), b.main.worker.concurrency(handle)
	return load, true
}

// Wake makes a seat ask its limits again. It does not block.
func (x *Inboxes) Wake(handle string) {
	if b := x.of(handle); b != nil {
		poke(b.wake)
	}
}

// turns returns how many turns are under way, without a reflection.
func (g *gate) turns() (n int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, f := range g.flights {
		if !f.reflects {
			n++
		}
	}
	return n
}

// Revised makes the seats follow a change of their concurrency, and try the mail that waits for a retry. It does not block.
func (x *Inboxes) Revised() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, b := range x.inbox {
		b.revised.Store(true)
		poke(b.wake)
	}
}
