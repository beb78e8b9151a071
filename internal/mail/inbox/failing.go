package inbox

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// Failure is aggregates.Failure, but ignores the attempts that were cut off if their mail now waits.
func Failure(c events.CursorSnapshot, seq uint64) (_ events.FailedAttempt, found bool) {
	c.Tried = slices.DeleteFunc(slices.Clone(c.Tried), func(t events.Tried) bool {
		open, _ := aggregates.OpenMail(c.Open, t.Seq)
		return open.Interrupted && t.End == events.AttemptUnfinished
	})

	return aggregates.Failure(c, seq)
}

// Failures lists the seats whose newest turn failed. Each call reads only what is new in CURSOR,
// because reading the cursors of 10,000 seats takes half a second.
type Failures struct {
	mu    sync.Mutex
	read  follow.Position // up to which the inboxes' cursors were read
	seats map[string]bool
}

// mostLag is how long a replica may take to get what the leader has.
const mostLag = 5 * time.Second

var (
	errReadAll = errors.New("all of it was read")
	errLags    = fmt.Errorf("%w: the replica of CURSOR that answers lacks the newest cursors; try again", events.ErrUnavailable)
)

func (f *Failures) list(ctx context.Context, r *Reader) ([]string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	cursors := r.Bulk().Stream(events.StreamCursor)
	info, err := cursors.Info(ctx)
	if err != nil {
		return nil, err
	}
	if !f.read.Resume(info.CreatedAt, info.Last) {
		f.seats = map[string]bool{}
	}
	if info.Last > f.read.Seq {
		if err := f.readUpTo(ctx, r, info.Last); err != nil {
			return nil, err
		}
	}
	seats := make([]string, 0, len(f.seats))
	return slices.AppendSeq(seats, maps.Keys(f.seats)), nil
}

// readUpTo reads the inboxes' cursors that are new up to that position. A replica answers, which may lack
// the newest ones, so the leader says which is the last to wait for.
func (f *Failures) readUpTo(ctx context.Context, r *Reader, position uint64) error {
	cursors := r.Bulk().Stream(events.StreamCursor)
	inboxes := r.Store.Subjects().Cursor("*", events.Inbox)
	newest, err := cursors.Last(ctx, inboxes)
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return err
	}
	if newest.Seq > f.read.Seq {
		ctx, cancel := context.WithTimeoutCause(ctx, mostLag, errLags)
		defer cancel()
		err := cursors.Follow(ctx, f.read.Seq+1, []string{inboxes}, func(batch []events.Message, _ bool) error {
			for _, m := range batch {
				if err := f.note(r, m); err != nil {
					return err
				}
			}
			if f.read.Seq < newest.Seq {
				return nil
			}
			return errReadAll
		})
		if !errors.Is(err, errReadAll) {
			return err
		}
	}
	f.read.Seq = max(f.read.Seq, position)
	return nil
}

// note updates the seat of the cursor that m is the newest message of.
func (f *Failures) note(r *Reader, m events.Message) error {
	c, err := CursorOf(r.Store.Subjects(), m)
	if err != nil {
		return err
	}
	handle := strings.Split(m.Subject, ".")[2]
	if _, failed := Failure(c.CursorSnapshot, 0); failed || c.Lost {
		f.seats[handle] = true
	} else {
		delete(f.seats, handle)
	}
	f.read.Seq = m.Seq
	return nil
}
