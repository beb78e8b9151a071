package estate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
)

// resumeAfter is a silence in which the stream may have been restored.
const resumeAfter = time.Second

var errGap = errors.New("ESTATE has dropped events that this copy had not read")

// follower applies ESTATE to a copy.
type follower struct {
	*replica
	anchor anchor
	at     checkpoint
	heard  time.Time // when the last batch came
	// A rebuild is complete when it has reached the position at which it compared its rows with the stream's
	// subjects. Each gap resets this to 0: a purge may have taken the tombstone of a row that was read before.
	comparedAt uint64
}

// follow applies events until one fails. The next check starts it again.
func (r *replica) follow(ctx context.Context) {
	f := follower{replica: r}
	f.at, f.anchor = r.position()
	err := r.stream().Follow(ctx, f.at.Position+1, nil, func(batch []events.Message, caughtUp bool) error {
		return f.apply(ctx, batch, caughtUp)
	})
	if ctx.Err() != nil {
		return
	}
	r.update(func() {
		h := &r.health
		switch r.cause = err; {
		case errors.Is(err, errGap):
			h.gap, r.damaged = true, true
			signal(r.recheck)
		case errors.Is(err, events.ErrSwapped), errors.Is(err, errWrongStream):
			signal(r.recheck)
		case errors.As(err, new(*events.UnknownError)):
			h.undecodable = cmp.Or(h.undecodable, time.Now())
		case errors.As(err, new(*events.DecodeError)):
			h.stopped = true
		}
	})
}

func (f *follower) apply(ctx context.Context, batch []events.Message, caughtUp bool) error {
	if err := f.verifyResumed(ctx, len(batch) == 0); err != nil {
		return err
	}
	before := f.at
	rows, stopped := f.fold(batch)
	if f.at != before {
		if err := f.commit(rows, f.at); err != nil {
			return err
		}
	}
	if stopped != nil || f.at.Complete {
		return stopped
	}
	if caughtUp && f.comparedAt == 0 {
		if err := f.dropPurged(ctx); err != nil {
			return err
		}
	}
	if f.comparedAt == 0 || f.at.Position < f.comparedAt {
		return nil
	}
	f.at.Complete = true
	return f.commit(nil, f.at)
}

// verifyResumed checks the last event applied before reading on after a silence, or after a reconnect, which begins
// with an empty batch. A stream that was restored and has grown since would otherwise move the checkpoint past
// the evidence.
func (f *follower) verifyResumed(ctx context.Context, empty bool) (err error) {
	if f.heard.IsZero() { // from here on, Follow notices a recreated stream itself
		_, err = f.verifyStream(ctx, f.anchor)
	}
	if err == nil && (empty || time.Since(f.heard) >= resumeAfter) {
		err = f.verifyEvent(ctx, f.at.Position, f.at.EventID, true)
	}
	f.heard = time.Now()
	return err
}

// fold advances the checkpoint up to the first event that cannot be applied, and returns the rows to store.
func (f *follower) fold(batch []events.Message) (rows []row, _ error) {
	for _, m := range batch {
		if m.Seq != f.at.Position+1 {
			if f.comparedAt = 0; f.at.Complete {
				return rows, fmt.Errorf("%w: position %d follows %d", errGap, m.Seq, f.at.Position)
			}
		}
		recorded, err := events.Decode(f.Store.Subjects(), m)
		if err != nil && !m.Foreign() {
			return rows, err
		}
		f.at.Position, f.at.EventID = m.Seq, m.Header.Get(events.HeaderID)
		switch e := recorded.Event.(type) {
		case events.StreamMarked:
			f.at.MarkerSeq, f.at.MarkerID = m.Seq, f.at.EventID
		case records.Record:
			if f.anchor.Includes(e, m.Seq) && f.entry(records.KeyOf(e)).Position < m.Seq {
				rows = append(rows, row{e.Kind, m.Seq, e})
			}
		default:
		}
	}
	return rows, nil
}

// dropPurged drops the rows whose subjects are gone.
func (f *follower) dropPurged(ctx context.Context) error {
	subjects, upTo, err := f.stream().SubjectsAt(ctx, f.Store.Subjects().EstateRecords("*"))
	if err != nil {
		return err
	}
	if upTo < f.at.Position {
		return fmt.Errorf("%w: the leader of ESTATE is behind this copy", events.ErrUnavailable)
	}
	var unlisted, purged []records.Tombstone
	f.view(func() {
		for e := range f.catalog.All() {
			if k := records.KeyOf(e.Record); subjects[f.subject(k)] == 0 {
				unlisted = append(unlisted, records.Tombstone{Key: k, Position: e.Position})
			}
		}
	})
	for _, t := range unlisted { // a list of several pages can skip a subject
		if _, err := f.stream().Last(ctx, f.subject(t.Key)); errors.Is(err, events.ErrNotFound) {
			purged = append(purged, t)
		} else if err != nil {
			return err
		}
	}
	if _, err := f.verifyStream(ctx, f.anchor); err != nil { // an emptied stream must not make an empty copy
		return err
	}
	f.comparedAt = upTo
	return f.drop(purged)
}
