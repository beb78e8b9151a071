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
	seq            uint64
	owner, content uint64 // hashes
}

// NewIDs returns an empty index.
func NewIDs(subjects events.Subjects, next NextMail) *IDs {
	return &IDs{
		subjects: subjects, next: next, seed: maphash.MakeSeed(),
		young: map[uint64]firstUse{}, upTo: map[string]uint64{}, turns: map[string]*semaphore.Weighted{},
	}
}

func (x *IDs) hash(a, b string) uint64 { return maphash.Comparable(x.seed, [2]string{a, b}) }

// other reads the mail before a position, and returns where the id was used first, with the verdict of that for o. Unless
// before is 0 or endOfInbox, it is the position of the mail of o itself.
func (x *IDs) other(ctx context.Context, handle, id string, o mailid.Owner, before uint64) (seq uint64, _ mailid.Verdict) {
	if before > 0 {
		all := x.read(ctx, handle, before)
		if before != endOfInbox {
			x.note(handle, id, o, before, all)
		}
	}

	x.mu.Lock()
	defer x.mu.Unlock()

	return x.against(handle, id, o)
}

// against needs x.mu.
func (x *IDs) against(handle, id string, o mailid.Owner) (seq uint64, _ mailid.Verdict) {
	switch first, known := x.get(handle, id); {
	case !known:
		return 0, mailid.Unknown
	case first.owner != x.hash(o.Sender, o.Conversation):
		return first.seq, mailid.Taken
	case o.Exact && first.content != x.hash(o.Content, ""):
		return first.seq, mailid.Altered
	default:
		return first.seq, mailid.Own
	}
}

// isFirst reports whether no other mail with the id lay before that of o in the inbox.
func (x *IDs) isFirst(handle, id string, o mailid.Owner) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	seq, v := x.against(handle, id, o)

	return v == mailid.Own && seq <= x.upTo[handle]
}

// forget drops the entry of the mail at seq, which has had that id.
func (x *IDs) forget(handle, id string, seq uint64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if first, _ := x.get(handle, id); first.seq == seq {
		delete(x.young, x.hash(handle, id))
		delete(x.old, x.hash(handle, id))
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
		m, err := events.DecodeMail(x.subjects, msg)
		if err != nil { // it owns no id
			m.ID = ""
		}
		x.note(handle, m.ID, mailid.Of(m), msg.Seq, true)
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
func (x *IDs) note(handle, id string, o mailid.Owner, seq uint64, inOrder bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if inOrder {
		x.upTo[handle] = max(x.upTo[handle], seq)
	}
	if first, known := x.get(handle, id); known && first.seq <= seq {
		return
	}

	if len(x.young) >= idsPerGeneration {
		x.old = x.young
		x.young = map[uint64]firstUse{}
	}
	x.young[x.hash(handle, id)] = firstUse{seq, x.hash(o.Sender, o.Conversation), x.hash(o.Content, "")}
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
