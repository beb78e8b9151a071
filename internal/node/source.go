package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// viewSource feeds one stream to the read model. It also tells the host, the log clock, the pauses,
// the roster and subscribers about events of FLEET.
type viewSource struct {
	n      *Node
	stream events.Stream
	told   uint64    // position of the newest event that tell was given
	asked  time.Time // when the stream was last asked for its first position
	full   bool      // the last Follow ended because the view's disk was full
	newer  bool      // it ended at an event of FLEET that only a newer build can read
}

// workFor is more than a batch of events or mailboxes can take, even with a slow disk and a slow
// broker. After it the watchdog takes the loop for stuck.
const workFor = 5 * time.Minute

// floorEach is how often, at most, a view drops what its stream has dropped by age. A stream gets a
// marker within an hour of that, so a quiet one has occasion, too.
const floorEach = time.Minute

// How long the node reads on without its view before the view is tried again. An event of a newer build
// stays what it is until this process is replaced.
const (
	listenFor     = 10 * time.Second
	listenPastFor = 5 * time.Minute
)

// Follow implements badgerstore.Source. If the view's disk is full, or the log has an event that this build
// cannot read, the first call returns at once, so that the view's state is shown, and later ones read on for
// the node.
func (s *viewSource) Follow(ctx context.Context, from uint64, fn func(badgerstore.Batch) error) error {
	if s.newer { // before the view hears anything, and takes itself for served again
		s.listen(ctx, from, true)
	}
	source := broker.NewSource(s.n.Store)
	source.Foreign = s.n.foreign.passed
	err := source.Follow(ctx, s.stream, from, func(batch []events.Recorded, caughtUp bool) error {
		defer s.n.Watchdog.Working("view of "+string(s.stream), workFor)()
		if s.stream == events.StreamFleet && len(batch) > 0 {
			// Received first, then the clock: all up to here happened before.
			s.n.logClock.Observe(batch[len(batch)-1].Seq, s.n.Now())
		}
		// If the view cannot take the batch, only the view stops: the seats go on.
		err := fn(badgerstore.Batch{Events: batch, CaughtUp: caughtUp, Pending: source.Pending(), First: s.floor(ctx)})
		s.full = s.full && err != nil
		s.tell(batch, err == nil)
		if s.stream == events.StreamFleet && err == nil {
			s.n.feed.Add(batch)
		}
		if s.stream == events.StreamFleet && caughtUp {
			s.n.host.Live()
		}
		return err
	})
	full := errors.Is(err, badgerstore.ErrFull)
	if full && s.full && s.stream == events.StreamFleet {
		s.listen(ctx, from, false)
	}
	s.full = full
	s.newer = s.stream == events.StreamFleet && errors.As(err, new(*events.UnknownError))
	var swapped *broker.IdentityError
	if errors.As(err, &swapped) {
		return fmt.Errorf("%w: %w", badgerstore.ErrSwapped, err)
	}
	return err
}

// listen tells the node of events that its view does not take, such as pauses, revisions and handoffs. If past is
// true, it skips events of a newer build. Such an event may have changed what a handoff means, so the node then
// hears only what people did.
func (s *viewSource) listen(ctx context.Context, from uint64, past bool) {
	limit := listenFor
	if past {
		limit = listenPastFor
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	source := broker.NewSource(s.n.Store)
	source.PassUnknown = past
	// Whatever else ends it, the view meets on its next try.
	_ = source.Follow(ctx, s.stream, max(from, s.told+1), func(batch []events.Recorded, caughtUp bool) error {
		defer s.n.Watchdog.Working("events beside the view", workFor)()
		if past {
			batch = slices.DeleteFunc(batch, func(r events.Recorded) bool { return !byPeople(r.Event) })
		}
		s.tell(batch, false)
		if caughtUp && !past {
			s.n.host.Live()
		}
		return nil
	})
}

// byPeople reports whether the event records what a person did. A node of any build must act on that.
func byPeople(e events.Event) bool {
	switch e.(type) {
	case events.SeatPaused, events.SeatResumed, events.CompanyApplied, events.NodeRemoved, events.ChainCancelled:
		return true
	}
	return false
}

// floor is the first position that the stream has. It is 0 if that is not known, or was asked for a
// moment ago.
func (s *viewSource) floor(ctx context.Context) uint64 {
	if s.stream == events.StreamFleet || time.Since(s.asked) < floorEach { // FLEET drops nothing that views have
		return 0
	}
	s.asked = time.Now()
	info, err := s.n.Store.Stream(s.stream).Info(ctx)
	if err != nil {
		return 0 // a later batch asks again
	}
	return info.First
}

// tell tells the node about a batch; viewed says that the view has it. Batches come again when the
// view could not take them or is rebuilt. An old pause must not stop a turn that runs now.
func (s *viewSource) tell(batch []events.Recorded, viewed bool) {
	for _, r := range batch {
		again := r.Seq <= s.told
		s.told = max(s.told, r.Seq)
		switch {
		case s.stream != events.StreamFleet:
		case !again:
			s.n.host.Edge(r)
			s.n.pauses.Told(r, false)
		case viewed:
			s.n.pauses.Told(r, true)
		}
		switch e := r.Event.(type) {
		case events.CompanyApplied:
			s.n.roster.Take(e)
		case events.MailboxRegistered:
			s.n.roster.Registered(e)
		}
		s.n.modules.observe(r)
	}
}

// Check implements badgerstore.Source.
func (s *viewSource) Check(ctx context.Context, cp badgerstore.Checkpoint) (createdAt string, err error) {
	stream := s.n.Store.Stream(s.stream)
	info, err := broker.InfoAt(ctx, stream, cp.Seq)
	if err != nil {
		return "", err
	}
	bounds := badgerstore.Bounds{CreatedAt: info.CreatedAt.UTC().Format(time.RFC3339Nano), First: info.First, Last: info.Last}
	return bounds.CreatedAt, cp.Verify(bounds, func(seq uint64) (events.Recorded, bool, error) {
		msg, err := stream.Get(ctx, seq)
		if errors.Is(err, events.ErrNotFound) {
			return events.Recorded{}, false, nil
		}
		if err != nil {
			return events.Recorded{}, false, err
		}
		r, err := events.Decode(s.n.Store.Subjects(), msg)
		return r, err == nil, err
	})
}
