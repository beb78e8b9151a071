package eraser

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// ledger is the fold of all erasures. It grows by about 100 bytes for each message that a customer had sent.
type ledger struct {
	store    broker.Store
	loading  *semaphore.Weighted
	failures map[string]failure // Run's alone

	mu      sync.RWMutex // guards what follows
	upTo    uint64
	loaded  bool
	running map[string]bool // erasures that this process has seen unfinished, and whether it was told to stop for them
	states  map[string]erasure.State
	chains  map[string]string // tokens of chains, with the first erasure that named each
	waiting map[uint64]bool
	mail    map[string]string // tokens of mail, with their erasure until that ends: ids may be used again
	seats   map[string]uint64 // see LastOn
	changed chan struct{}     // closed and replaced at every change

	aftercare map[string]finder.Aftercare // of the erasures that are complete
	owing     map[string]bool             // those of them that may still owe a search for late writes

	restored map[string]time.Time // open erasures that came with a restore, and when each was seen to have searched
}

type failure struct {
	at      time.Time
	backoff time.Duration
}

func (l *ledger) init(store broker.Store) {
	l.store, l.loading, l.failures, l.changed = store, semaphore.NewWeighted(1), map[string]failure{}, make(chan struct{})
	l.mail = map[string]string{}
	l.aftercare = map[string]finder.Aftercare{}
	l.owing = map[string]bool{}
	l.restored = map[string]time.Time{}
	l.running = map[string]bool{}
	l.states = map[string]erasure.State{}
	l.chains = map[string]string{}
	l.waiting = map[uint64]bool{}
	l.seats = map[string]uint64{}
}

// load reads the events that are new, from the leader.
func (l *ledger) load(ctx context.Context) error {
	if err := l.loading.Acquire(ctx, 1); err != nil {
		return err
	}
	defer l.loading.Release(1)
	for r, err := range broker.FactsOf(l.store, events.StreamFleet).After(ctx, l.store.Subjects().Erasure("*"), l.position()) {
		if err != nil {
			return fmt.Errorf("read the erasures: %w", err)
		}
		l.apply(r)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.loaded { // this process has done no work for those that ended before it began
		maps.DeleteFunc(l.running, func(id string, _ bool) bool { return l.states[id].Done() })
	}
	l.loaded = true
	return nil
}

func (l *ledger) apply(r events.Recorded) {
	l.mu.Lock()
	defer l.mu.Unlock()
	id := erasure.IDOf(r.Event)
	l.upTo, l.states[id] = r.Seq, erasure.Evolve(l.states[id], r)
	state := l.states[id]
	if state.Done() {
		l.aftercare[id] = l.aftercare[id].Evolve(r)
		if len(state.Seats) > 0 || len(state.Counts) > 0 {
			l.owing[id] = true
		}
	}

	l.noteRestored(r)
	switch e := r.Event.(type) {
	case events.ErasureRequested:
		l.running[id] = false
	case events.ErasureFound:
		for _, token := range e.Chains {
			l.chains[token] = cmp.Or(l.chains[token], id)
		}
		for _, seq := range e.Waiting {
			l.waiting[seq] = true
		}
		for _, token := range e.Mail {
			l.mail[token] = id
		}
		if !state.Done() {
			l.running[id] = false
			l.noteSeats(state, r.Seq)
		}
	case events.ErasureCompleted:
		l.noteSeats(state, r.Seq)
		maps.DeleteFunc(l.mail, func(_, of string) bool { return of == id })
		if l.running[id] || len(l.states[id].Seats) == 0 {
			delete(l.running, id)
		}
	default:
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

func (l *ledger) noteSeats(s erasure.State, position uint64) {
	for _, seat := range s.Seats {
		l.seats[seat] = position
	}
}

// LastOn returns the position in FLEET at which an erasure that concerns a seat last found something or was completed, or 0.
// What a node has kept for the seat under another position may have the customer's data, even if the node was down meanwhile.
func (l *ledger) LastOn(ctx context.Context, seat string) (uint64, error) {
	l.mu.RLock()
	position, loaded := l.seats[seat], l.loaded
	l.mu.RUnlock()
	if loaded {
		return position, nil
	}

	if err := l.load(ctx); err != nil {
		return 0, err
	}

	return l.LastOn(ctx, seat)
}

// HasChain implements turn.Erasures.
func (l *ledger) HasChain(chain string) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return len(l.chains) > 0 && l.chains[events.ChainToken(chain)] != ""
}

// ErasingChain reports whether the first erasure that named a chain is still under way.
func (l *ledger) ErasingChain(chain string) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	id, named := l.chains[events.ChainToken(chain)]
	return named && !l.states[id].Done()
}

// namedByOther reports whether an erasure other than id was the first to name a chain.
func (l *ledger) namedByOther(id, chain string) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return cmp.Or(l.chains[events.ChainToken(chain)], id) != id
}

// HasMail implements turn.Erasures. A sender's mail is known by its chains, which no other sender can have. But a job
// that she has joined is in somebody else's chain.
func (l *ledger) HasMail(handle, id string) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if len(l.mail) == 0 {
		return false
	}
	of, found := l.mail[events.MailToken(handle, id)]
	return found && (l.states[of].Kind == events.EraseConversation || finder.ResumesJob(id))
}

// Erasing reports whether an erasure that is under way has found the seat's mail with that id.
func (l *ledger) Erasing(handle, id string) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return len(l.mail) > 0 && l.mail[events.MailToken(handle, id)] != ""
}

// HasPosition implements turn.Erasures.
func (l *ledger) HasPosition(seq uint64) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.waiting[seq]
}

func (l *ledger) position() uint64 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.upTo
}

func (l *ledger) state(id string) erasure.State {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.states[id]
}

func (l *ledger) changes() <-chan struct{} {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.changed
}

// open lists the erasures that are not complete, the oldest first.
func (l *ledger) open() (open []erasure.State) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for id := range l.running {
		if s := l.states[id]; !s.Done() {
			open = append(open, s)
		}
	}
	slices.SortFunc(open, func(a, b erasure.State) int { return cmp.Or(a.Requested.Compare(b.Requested), cmp.Compare(a.ID, b.ID)) })
	return open
}

// missed lists the erasures that were completed without this process, which was frozen or cut off.
func (l *ledger) missed() (ids []string) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for id := range l.running {
		if l.loaded && l.states[id].Done() {
			ids = append(ids, id)
		}
	}
	return ids
}

// stopped notes that this process runs none of what the erasure has found.
func (l *ledger) stopped(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.running[id]; known && !l.states[id].Done() {
		l.running[id] = true
	}
}

func (l *ledger) caughtUp(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.running, id)
}

func (l *ledger) aftercareOf(id string) finder.Aftercare {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.aftercare[id]
}

// searched notes the end of a search for late writes, before the view has read the event that tells of it.
func (l *ledger) searched(id string, end time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.aftercare[id] = l.aftercare[id].SearchedAt(end)
}

// searchesDue lists the erasures that owe a search for late writes now. next is when another will, or zero.
func (l *ledger) searchesDue(now time.Time) (due []erasure.State, next time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(l.owing)) {
		at, owed := l.aftercare[id].Next()
		age := now.Sub(l.aftercare[id].Completed)
		switch {
		case !owed || age > owedFor:
			delete(l.owing, id)
		case !at.After(now):
			due = append(due, l.states[id])
		case next.IsZero() || at.Before(next):
			next = at
		}
	}

	return due, next
}
