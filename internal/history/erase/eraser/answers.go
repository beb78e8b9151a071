package eraser

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
)

// withPerson returns a set that also finds a sender's words in the jobs of others.
func (e *Eraser) withPerson(set finder.Set, kind events.ErasureKind, subject string) finder.Set {
	if kind != events.EraseSender {
		return set
	}

	return set.WithPerson(subject, e.Fleet.Senders)
}

// countAnswers adds to found the jobs that have her words and are not erased as her own.
func (s *scan) countAnswers(own []finder.Trace, found *events.ErasureFound) {
	erased := map[string]bool{}
	for _, t := range own {
		erased[t.Unit] = true
	}
	s.answered = slices.DeleteFunc(s.answered, func(t finder.Trace) bool { return erased[t.Unit] })

	for _, t := range s.answered {
		s.Count(streams.Answers, t.Unit)
		found.Seats = append(found.Seats, t.Seat)
	}
	slices.Sort(found.Seats)
	found.Seats = slices.Compact(found.Seats)
	found.Counts = s.Counts()
}

// dropAnswered removes the versions of jobs that have her words. Call it once the seats are settled: each job then has a
// newer version without them.
func (s *scan) dropAnswered(ctx context.Context) error {
	for len(s.answered) > 0 {
		t := s.answered[0]
		if err := s.dropVersion(ctx, t); err != nil {
			return fmt.Errorf("blank the answers in %s: %w", t.Answered.ID(), err)
		}
		s.answered = s.answered[1:]
	}

	return nil
}

// dropVersion removes the parts first, since only the version leads to them.
func (s *scan) dropVersion(ctx context.Context, t finder.Trace) error {
	newest, err := s.Shell.Job(ctx, t.Seat, t.Answered.Key)
	if err != nil {
		return err
	}
	if _, changed := job.Unsay(newest, s.set.IsPerson); changed {
		return fmt.Errorf("%w: the holder of %s has not blanked them; upgrade it if it runs release 0.6.0", events.ErrBusy, t.Seat)
	}

	stream := s.Store.Stream(events.StreamMemories)
	for _, x := range t.Answered.Exchanges {
		for _, digest := range x.Answer.Parts {
			if job.HasPart(newest, digest) {
				continue
			}
			if _, err := broker.EraseAll(ctx, stream, s.Store.Subjects().JobPart(t.Seat, t.Answered.Key, digest)); err != nil {
				return err
			}
		}
	}
	if err := stream.Erase(ctx, t.Seq); !errors.Is(err, events.ErrNotFound) {
		return err
	}

	return nil
}
