package conversation

import (
	"container/list"
	"crypto/sha256"
	"slices"
	"strconv"
	"unique"

	"github.com/seat-tenure/tenure/internal/work/outcome"
	"github.com/seat-tenure/tenure/projections"
)

const (
	readAtOnce = 200 // turns
	// maxCatchUp is how many new turns an index takes in. Beyond that it forgets the old ones, and reads them again when
	// they are needed.
	maxCatchUp = 20_000
)

// Index orders conversations by their newest turn. It reads turns from the newest backwards, and only as far as
// somebody has looked. It holds no names: what it suggests is read from the view before it is shown.
//
// Its zero value is empty. It is for one goroutine at a time, whose views must not get older from call to call.
type Index struct {
	order   list.List // of *entry, newest first
	entries map[digest]*list.Element
	newest  uint64 // positions of the turns that were read; 0 for none
	oldest  uint64
	mark    digest // of the newest one
	erased  uint64 // see View.ErasedUpTo
	whole   bool   // there are no older turns
}

type digest [16]byte

func digestOf(id ID) digest {
	sum := sha256.Sum256([]byte(id.Handle + "\n" + id.Key + "\n" + id.Mail))
	return digest(sum[:])
}

// markOf tells a turn from the one at its position in another stream.
func markOf(c projections.Completion) digest {
	return digestOf(ID{c.Handle, strconv.FormatUint(c.Position, 10), c.WorkKey})
}

// entry is what filters need of a conversation.
type entry struct {
	digest   digest
	position uint64 // of its newest turn
	handle   unique.Handle[string]
	channel  unique.Handle[string]
	state    outcome.State
	words    signature
}

func newEntry(v View, c projections.Completion) (*entry, error) {
	id := idOf(c)
	p, err := partyOf(v, c)
	return &entry{digestOf(id), c.Position, unique.Make(c.Handle), unique.Make(p.Channel), stateAfter(c), signatureOf(searched(id, p))}, err
}

func (x *Index) reset() {
	x.order.Init()
	x.entries, x.newest, x.oldest, x.whole = map[digest]*list.Element{}, 0, 0, false
}

func (x *Index) remove(e *list.Element) {
	delete(x.entries, x.order.Remove(e).(*entry).digest)
}

// catchUp takes in the turns that have completed since the last call, and drops those that have expired.
func (x *Index) catchUp(v View) error {
	head, err := v.Turns(projections.TurnFilter{}, 0, 1)
	if err != nil {
		return err
	}
	known, err := v.Turns(projections.TurnFilter{}, x.newest+1, 1)
	if err != nil {
		return err
	}
	erased, err := v.ErasedUpTo()
	if err != nil {
		return err
	}
	// If the newest turn that was read is gone, all have expired, or the stream was replaced. An erasure may leave a
	// conversation with the turns of somebody else.
	if erased != x.erased || len(known.Items) == 0 || markOf(known.Items[0]) != x.mark || head.Items[0].Position-x.newest > maxCatchUp {
		x.reset()
		x.erased = erased
		return nil
	}
	var added []*entry // newest first
	for before := head.Items[0].Position + 1; before > x.newest+1; {
		page, err := v.Turns(projections.TurnFilter{}, before, int(min(readAtOnce, before-x.newest-1))) //nolint:gosec // it is small
		if err != nil {
			return err
		}
		for _, c := range page.Items {
			if before = c.Position; before > x.newest && !c.Erased {
				e, err := newEntry(v, c)
				if err != nil {
					return err
				}
				added = append(added, e)
			}
		}
		if !page.More {
			break
		}
	}
	for _, e := range slices.Backward(added) {
		if old := x.entries[e.digest]; old != nil {
			x.remove(old)
		}
		x.entries[e.digest] = x.order.PushFront(e)
	}
	x.newest, x.mark = head.Items[0].Position, markOf(head.Items[0])
	return x.expire(v)
}

// expire drops up to maxCatchUp entries, which is as many as one call adds.
func (x *Index) expire(v View) error {
	for n := 0; n < maxCatchUp && x.order.Len() > 0; n++ {
		if _, kept, err := turnOf(v, x.order.Back().Value.(*entry)); err != nil || kept {
			return err
		}
		x.remove(x.order.Back())
	}
	return nil
}

// extend reads further into the past.
func (x *Index) extend(v View) error {
	page, err := v.Turns(projections.TurnFilter{}, x.oldest, readAtOnce)
	if err != nil {
		return err
	}
	for _, c := range page.Items {
		if !c.Erased && x.entries[digestOf(idOf(c))] == nil {
			e, err := newEntry(v, c)
			if err != nil {
				return err
			}
			x.entries[e.digest] = x.order.PushBack(e)
		}
		if x.oldest = c.Position; x.newest == 0 {
			x.newest, x.mark = c.Position, markOf(c)
		}
	}
	x.whole = !page.More
	return nil
}

// turnOf reads an entry's turn. It reports false if that has expired.
func turnOf(v View, e *entry) (c projections.Completion, kept bool, err error) {
	page, err := v.Turns(projections.TurnFilter{}, e.position+1, 1)
	if err != nil || len(page.Items) == 0 {
		return c, false, err
	}
	c = page.Items[0]
	return c, c.Position == e.position, nil
}
