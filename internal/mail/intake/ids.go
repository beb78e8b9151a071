package intake

import (
	"context"
	"errors"
	"hash/maphash"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
)

const (
	// idsPerGeneration is twice the mail that a seat with lanes may have open. An index has two generations.
	idsPerGeneration = 100_000
	// readInboxFor bounds for how long one sender reads mail that came by other nodes. The next goes on from there.
	readInboxFor = 500 * time.Millisecond
)

// IDs is a node's index of the mail in the inboxes to which it sends, because the broker cannot find mail by its id. It
// keeps hashes only. A mail costs no read if it directly follows the last one that was noted.
//
// An entry is a hint that the mail may still be there. A missing one proves nothing: the index is bounded, and so is its
// reading.
type IDs struct {
	subjects events.Subjects
	next     NextMail
	seed     maphash.Seed

	mu         sync.Mutex
	young, old map[uint64]firstUse            // by the hash of seat and id
	upTo       map[string]uint64              // by seat: all its mail up to this position has been noted
	turns      map[string]*semaphore.Weighted // by seat: who reads its inbox
}

// NextMail returns the first mail of a seat's inbox from a position on, or events.ErrNotFound.
type NextMail func(ctx context.Context, handle string, from uint64) (events.Message, error)

// firstUse is the oldest mail that is known to have an id.
type firstUse struct {
	seq   uint64
	owner uint64 // a hash
}

// NewIDs returns an empty index.
func NewIDs(subjects events.Subjects, next NextMail) *IDs {
	return &IDs{
		subjects: subjects, next: next, seed: maphash.MakeSeed(),
		young: map[uint64]firstUse{}, upTo: map[string]uint64{}, turns: map[string]*semaphore.Weighted{},
	}
}

func (x *IDs) hash(a, b string) uint64 { return maphash.Comparable(x.seed, [2]string{a, b}) }

// other reads the mail before a position, and returns where another owner has used the id of m. Unless before is 0 or
// endOfInbox, it is the position of m itself.
func (x *IDs) other(ctx context.Context, m events.Mail, before uint64) (seq uint64, found bool) {
	if before > 0 {
		all := x.read(ctx, m.Handle, before)
		if before != endOfInbox {
			x.note(m.Handle, m, before, all)
		}
	}

	x.mu.Lock()
	defer x.mu.Unlock()
	first, known := x.get(m.Handle, m.ID)

	return first.seq, known && first.owner != x.hash(m.Sender, m.Conversation)
}

// isFirst reports whether no mail of another owner than o lay before o's in the inbox.
func (x *IDs) isFirst(handle, id string, o mailid.Owner) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	first, known := x.get(handle, id)

	return known && first.owner == x.hash(o.Sender, o.Conversation) && first.seq <= x.upTo[handle]
}

// forget drops the entry of the mail at seq, which has had the id of m.
func (x *IDs) forget(m events.Mail, seq uint64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if first, _ := x.get(m.Handle, m.ID); first.seq == seq {
		delete(x.young, x.hash(m.Handle, m.ID))
		delete(x.old, x.hash(m.Handle, m.ID))
	}
}

// read notes the mail before a position, as far as there is time, and reports whether it has seen all of that. Senders take
// turns, or each would read the same mail.
func (x *IDs) read(ctx context.Context, handle string, before uint64) bool {
	if x.unread(handle) >= before {
		return true
	}

	ctx, cancel := context.WithTimeout(ctx, readInboxFor)
	defer cancel()
	turn := x.turn(handle)
	if turn.Acquire(ctx, 1) != nil {
		return false
	}
	defer turn.Release(1)

	for from := x.unread(handle); from < before; from = x.unread(handle) {
		msg, err := x.next(ctx, handle, from)
		if err != nil || msg.Seq >= before {
			return err == nil || errors.Is(err, events.ErrNotFound)
		}
		m, _ := events.DecodeMail(x.subjects, msg) // what cannot be read has no handle, and so owns no id
		x.note(handle, m, msg.Seq, true)
	}

	return true
}

func (x *IDs) turn(handle string) *semaphore.Weighted {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.turns[handle] == nil {
		x.turns[handle] = semaphore.NewWeighted(1)
	}

	return x.turns[handle]
}

// note takes in the mail at seq. inOrder says that all mail before it has been noted.
func (x *IDs) note(handle string, m events.Mail, seq uint64, inOrder bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if inOrder {
		x.upTo[handle] = max(x.upTo[handle], seq)
	}
	if first, known := x.get(m.Handle, m.ID); known && first.seq <= seq {
		return
	}

	if len(x.young) >= idsPerGeneration {
		x.old = x.young
		x.young = map[uint64]firstUse{}
	}
	x.young[x.hash(m.Handle, m.ID)] = firstUse{seq, x.hash(m.Sender, m.Conversation)}
}

// get needs x.mu.
func (x *IDs) get(handle, id string) (firstUse, bool) {
	key := x.hash(handle, id)
	if first, known := x.young[key]; known {
		return first, true
	}
	first, known := x.old[key]

	return first, known
}

func (x *IDs) unread(handle string) uint64 {
	x.mu.Lock()
	defer x.mu.Unlock()

	return x.upTo[handle] + 1
}
