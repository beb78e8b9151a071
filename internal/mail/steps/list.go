package steps

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

const (
	// MaxListed is how many attempts one call of List returns at most.
	MaxListed = 500

	firstWindow = 32
	maxInWindow = 2000   // messages; a window with more is read again, narrower
	maxScanned  = 50_000 // by one call
)

// Query chooses attempts. Its zero value chooses the newest of all seats.
type Query struct {
	Handle       string
	Conversation string
	Failed       bool   // only attempts that failed
	Before       uint64 // only those with a lower Position; 0 for any
	From         uint64 // only those with this Position or a higher one
	Limit        int    // 0: MaxListed
}

// List returns attempts, the one that was last heard of first. Of its steps, each has only the newest, without their
// values. An attempt that is long may come again on a later page. next is the Before of that page, or 0 if there is none.
//
// The broker reads forwards only, so List reads windows that go back from the end, and widens them while they are sparse.
func (r Reader) List(ctx context.Context, q Query) (list []Attempt, next uint64, err error) {
	filter, limit := r.filter(q), min(cmp.Or(max(q.Limit, 0), MaxListed), MaxListed)
	first, last, err := r.ends(ctx, filter, q.From)
	if err != nil {
		return nil, 0, ignoreNotFound(err)
	}

	all := attempts{}
	below := min(last+1, cmp.Or(q.Before, last+1))
	width := uint64(firstWindow)
	for scanned := 0; below > first && len(all) <= limit && scanned < maxScanned; {
		from := below - min(width, below-first)
		found, n, err := r.window(ctx, filter, from, below)
		if err != nil {
			return nil, 0, err
		}
		if scanned += n; n > maxInWindow {
			width /= 8
			continue
		}
		for _, m := range slices.Backward(found) {
			if all[m.Run] == nil {
				all.add(m.position, m.TurnRecorded)
			}
		}
		if below = from; n < firstWindow {
			width *= 2
		}
	}
	list = all.sorted()
	slices.SortFunc(list, func(a, b Attempt) int { return cmp.Compare(b.Position, a.Position) })
	switch {
	case len(list) > limit:
		return list[:limit], list[limit-1].Position, nil
	case below > first:
		return list, below, nil
	}
	return list, 0, nil
}

// ends returns the positions of the first message under a filter from a position on, and of the last; events.ErrNotFound
// if there is none.
func (r Reader) ends(ctx context.Context, filter string, from uint64) (first, last uint64, err error) {
	newest, err := r.Stream.Last(ctx, filter)
	if err != nil {
		return 0, 0, err
	}
	oldest, err := r.Stream.Next(ctx, filter, max(from, 1))
	return oldest.Seq, newest.Seq, err
}

func (r Reader) filter(q Query) string {
	var thread, part string
	if q.Conversation != "" {
		thread = events.TurnToken(q.Conversation)
	}
	if q.Failed {
		part = events.PartFailed
	}
	return r.Subjects.Turns(q.Handle, thread, "", part)
}

type placed struct {
	events.TurnRecorded
	position uint64
}

// window returns the records from one position to below another, and how many messages it read: one more than
// maxInWindow if it gave up.
func (r Reader) window(ctx context.Context, filter string, from, below uint64) (found []placed, n int, err error) {
	for m, err := range follow.Walk(ctx, r.Stream.Next, filter, from, below-1) {
		if err != nil {
			return found, n, err
		}
		if e, ok := r.decode(m); ok && len(e.Steps) > 0 {
			s := e.Steps[len(e.Steps)-1]
			s.Text, s.Input, s.Output, s.Message, s.Error = "", nil, nil, nil, Shorten(s.Error, 1<<10)
			s.Body = nil
			e.Steps = []events.TurnStep{s}
			found = append(found, placed{e, m.Seq})
		}
		n++
		if n > maxInWindow {
			break
		}
	}
	return found, n, nil
}

func ignoreNotFound(err error) error {
	if errors.Is(err, events.ErrNotFound) {
		return nil
	}
	return err
}
