package broker

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"strconv"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// maxForeign bounds how many foreign messages in a row one read passes over. A real
// event on top of them ends their cost.
const maxForeign = 10_000

// Facts reads the events of a stream and passes over foreign messages
// (events.Message.Foreign), which count for a compare-and-set and never as state.
type Facts struct {
	store Store
	name  events.Stream
}

// FactsOf returns the events of one of the store's streams.
func FactsOf(store Store, st events.Stream) Facts { return Facts{store, st} }

// RecordAt reads the event at a position of a stream, from its leader; events.ErrNotFound
// when there is none.
func RecordAt(ctx context.Context, store Store, st events.Stream, position uint64) (events.Recorded, error) {
	msg, err := store.Stream(st).Get(ctx, position)
	if err != nil {
		return events.Recorded{}, err
	}
	return events.Decode(store.Subjects(), msg)
}

// After reads the events under filter behind a position, the oldest first, from the leader.
// It ends behind the newest, or with an error. As Last does, it waits for a leader that has less than this process has seen.
func (f Facts) After(ctx context.Context, filter string, position uint64) iter.Seq2[events.Recorded, error] {
	return func(yield func(events.Recorded, error) bool) {
		for msg, err := range follow.Walk(ctx, f.nextSeen, filter, position+1, follow.End) {
			var r events.Recorded
			if err == nil {
				r, err = events.Decode(f.store.Subjects(), msg)
			}
			if !yield(r, err) || err != nil {
				return
			}
		}
	}
}

// Last asks the stream's leader for the newest event under filter, which may be a wildcard.
// It fails with events.ErrNotFound when there is none, which is an *events.ReplacedError when
// a foreign message took its place. It asks a leader again that has less than this process
// has seen, and fails with events.ErrUnavailable if no better answer comes.
func (f Facts) Last(ctx context.Context, filter string) (events.Message, error) {
	newest, err := f.newest(ctx, filter)
	m := newest
	for range maxForeign {
		if err != nil || !m.Foreign() {
			break
		}
		m, err = lastBelow(ctx, f.store.Stream(f.name), filter, m.Seq)
	}
	switch {
	case errors.Is(err, events.ErrNotFound) && newest.Seq > 0:
		return events.Message{}, &events.ReplacedError{Stream: newest.Stream, Subject: newest.Subject, Seq: newest.Seq}
	case err == nil && m.Foreign():
		return events.Message{}, tooForeign(filter, newest.Seq)
	}
	return m, err
}

// Next returns the first event under filter at or after from, from the leader.
func (f Facts) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	m, _, err := nextEvent(ctx, f.store.Stream(f.name), filter, from)
	return m, err
}

// nextEvent returns the first event under filter at or after from, and the last foreign
// message that it passed over; sequence 0: none.
func nextEvent(ctx context.Context, s Stream, filter string, from uint64) (m, foreign events.Message, err error) {
	for range maxForeign {
		if m, err = s.Next(ctx, filter, from); err != nil || !m.Foreign() {
			return m, foreign, err
		}
		foreign, from = m, m.Seq+1
	}
	return m, foreign, tooForeign(filter, foreign.Seq)
}

func tooForeign(filter string, seq uint64) error {
	return fmt.Errorf("%w: more than %d foreign messages in a row under %s, near sequence %d; remove them with the broker's own tools",
		events.ErrUnavailable, maxForeign, filter, seq)
}

// LastPerSubject returns the newest event of every subject under filter, by sequence.
// It is a hint, as Stream.LastPerSubject is.
func (f Facts) LastPerSubject(ctx context.Context, filter string) ([]events.Message, error) {
	s := f.store.Stream(f.name)
	msgs, err := s.LastPerSubject(ctx, filter)
	if err != nil {
		return nil, err
	}
	var kept map[string]uint64 // messages of each subject, once it matters
	facts := msgs[:0]
	for _, m := range msgs {
		if m.Foreign() {
			if kept == nil {
				if kept, err = s.Subjects(ctx, filter); err != nil {
					return nil, err
				}
			}
			if kept[m.Subject] < 2 {
				continue // nothing follows it
			}
			if m, err = f.Last(ctx, m.Subject); errors.Is(err, events.ErrNotFound) {
				continue
			}
			if err != nil {
				return nil, err
			}
		}
		facts = append(facts, m)
	}
	return bySeq(facts), nil
}

// lastBelow returns the newest message under filter below a position. The leader can only
// search forwards. So lastBelow tries ever longer stretches before the position until one
// has a message, and then bisects it.
func lastBelow(ctx context.Context, s Stream, filter string, below uint64) (events.Message, error) {
	var found events.Message
	low, high := uint64(1), below
	for step := uint64(1); low < high; step *= 2 {
		from := low + (high-low)/2
		if found.Seq == 0 {
			from = high - min(step, high-low)
		}
		m, err := s.Next(ctx, filter, from)
		switch {
		case errors.Is(err, events.ErrNotFound), err == nil && m.Seq >= below:
			high = from
		case err != nil:
			return events.Message{}, err
		default:
			found, low = m, m.Seq+1
		}
	}
	if found.Seq == 0 {
		return found, events.ErrNotFound
	}
	return found, nil
}

// makeWay looks whether foreign messages alone made ws fail. If so, it moves the checks in
// ws past them, or removes the one that occupies a write-once subject, and returns true.
//
// It reads everything between the expected position and the new one, so a check is never
// moved past an event. In a stream that keeps one message per subject, the foreign message
// replaced what was there, perhaps a successor's takeover: the caller has to find that out.
func makeWay(ctx context.Context, s Stream, st events.Stream, ws []events.Write) (free bool, err error) {
	for i, w := range ws {
		var made bool
		switch {
		case st == events.StreamWork, st == events.StreamDead:
			var seq uint64
			if seq, err = clearOnce(ctx, s, w.Subject); seq > 0 {
				made = true
				ws[i].Header = maps.Clone(w.Header)
				ws[i].Header.Set(events.HeaderForeign, strconv.FormatUint(seq, 10))
			}
		case (st == events.StreamFleet || st == events.StreamMemories) && w.Check != nil:
			var past uint64
			past, err = pastForeign(ctx, s, st, *w.Check)
			if errors.Is(err, events.ErrConflict) {
				return false, nil
			}
			if made = past > 0; made {
				ws[i].Check = &events.Check{Subject: w.Check.Subject, Last: past}
			}
		}
		if err != nil && !errors.Is(err, events.ErrNotFound) {
			return false, err
		}
		free = free || made
	}
	return free, nil
}

// pastForeign returns the last foreign message after what c expects, 0 for none. It fails with
// events.ErrConflict if there is an event as well, or may have been one.
func pastForeign(ctx context.Context, s Stream, st events.Stream, c events.Check) (uint64, error) {
	_, foreign, err := nextEvent(ctx, s, c.Subject, c.Last+1)
	switch {
	case err == nil:
		return 0, events.ErrConflict
	case !errors.Is(err, events.ErrNotFound) || foreign.Seq == 0 || st != events.StreamMemories:
		return foreign.Seq, err
	}
	// A row keeps its newest versions only, so an event may have been pushed out: not while there are
	// fewer, and not while what c expects is there, since the oldest go first.
	kept, err := s.Subjects(ctx, c.Subject)
	if err != nil || kept[c.Subject] < events.RowVersions {
		return foreign.Seq, err
	}
	oldest, err := s.Next(ctx, c.Subject, 1)
	if err == nil && oldest.Seq > c.Last {
		err = events.ErrConflict
	}
	return foreign.Seq, err
}

// clearOnce removes a foreign message from a write-once subject, and returns its
// sequence, 0 for none. The purge removes nothing that comes after it.
func clearOnce(ctx context.Context, s Stream, subject string) (seq uint64, err error) {
	m, err := s.Last(ctx, subject)
	if err != nil || !m.Foreign() {
		return 0, err
	}
	return m.Seq, s.Purge(ctx, subject, m.Seq+1)
}
