package eraser

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// maxRounds bounds one attempt. A round follows if stopped work has written, or the customer has.
const maxRounds = 20

// drive takes an erasure from wherever it is to its end. Each round records what a search has found, stops that work
// and removes it; the erasure is complete when a search after that finds nothing new.
func (e *Eraser) drive(ctx context.Context, id string) error {
	set, err := e.recorded(ctx, id)
	if err != nil {
		return err
	}
	before := e.state(id)
	hint, _ := e.names.Load(id)
	name, _ := hint.(string)
	s := e.newScan(set, before.Kind, before.Subject, name)
	for round := range maxRounds {
		traces, found, err := s.next(ctx, stored)
		if err == nil {
			err = s.keepCopies(ctx, id, traces)
		}
		if err == nil {
			err = s.apologize(ctx, id)
		}
		nothingNew := len(traces) == 0 && len(s.answered) == 0
		switch {
		case err != nil:
			return err
		case nothingNew && (round > 0 || (len(found.Counts) == 0 && len(before.Seats) == 0)):
			return s.complete(ctx, id)
		}
		found.ID = id
		for place, n := range before.Counts { // an earlier attempt has removed some, and counted the rest
			found.Counts[place] = max(found.Counts[place], n)
		}
		for _, part := range erasure.Split(found) {
			if nothingNew && maps.Equal(found.Counts, before.Counts) {
				break
			}
			if err := e.advance(ctx, part); err != nil {
				return err
			}
		}
		if err := s.insist(ctx, id, traces); err != nil {
			return err
		}
	}
	return fmt.Errorf("%w: the customer's mail keeps arriving", events.ErrBusy)
}

// insist repeats a round's steps for a while, which spares the next attempt its search.
func (s *scan) insist(ctx context.Context, id string, traces []finder.Trace) error {
	s.pastStop = false
	for began, first := time.Now(), true; ; first = false {
		if _, err := s.driven(id); err != nil {
			return err
		}
		err := s.remove(ctx, id, traces, nil)
		if err == nil || time.Since(began) > 3*s.Store.LeaseTTL() || !retry.Sleep(ctx, retryEvery) {
			return err
		}
		if first {
			s.delayed(id, err)
		}
	}
}

func (s *scan) complete(ctx context.Context, id string) error {
	_, err := s.driven(id)
	if err == nil {
		err = s.Files.EraseVisitor(ctx, s.Name) // a reply may have been on its way
	}
	if err == nil {
		err = s.advance(ctx, erasure.Completion(id, s.Shared()))
	}
	if err != nil {
		return err
	}
	if s.unread > 0 {
		s.Log.Warn("erasure_passed_over", "erasure", id, "messages", s.unread, "do", "update this node, or drop the rows that `memory_row_unread` names; then erase again")
	}
	s.Log.Info("erasure_completed", "erasure", id, "seats", len(s.state(id).Seats))
	return nil
}

// remove takes the steps of one round. Each can be repeated. unrecorded has the tokens of rows that no event names.
func (s *scan) remove(ctx context.Context, id string, traces []finder.Trace, unrecorded []string) error {
	state := s.state(id)
	if err := s.onNodes(ctx, call{Step: stepStop, ID: id, UpTo: state.Last}); err != nil {
		return err
	}
	if err := s.apologizeAgain(ctx, state); err != nil {
		return err
	}
	if err := s.blankJobs(ctx, traces); err != nil {
		return err
	}
	mail, jobs := map[string][]string{}, map[string]bool{}
	for _, t := range traces {
		switch t.Place {
		case streams.Waiting, streams.Parked:
			mail[t.Seat] = append(mail[t.Seat], t.Mail...)
		case streams.Jobs:
			jobs[t.Seat] = true
		}
	}
	for _, t := range s.answered {
		jobs[t.Seat] = true
	}

	// A job whose sandbox is on a dead node takes long to end. Only its seat's jobs and mail wait for that.
	var unsettled error
	for _, seat := range state.Seats {
		if err := s.settle(ctx, call{Step: stepSettle, ID: id, Seat: seat, Mail: mail[seat]}, jobs[seat]); err != nil {
			unsettled = errors.Join(unsettled, fmt.Errorf("end the work on %s: %w", seat, err))
			traces = slices.DeleteFunc(slices.Clone(traces), func(t finder.Trace) bool { return t.Seat == seat && pending(t) })
		}
	}

	return errors.Join(unsettled, s.dropAnswered(ctx), s.drop(ctx, state, traces, unrecorded))
}

// pending reports whether a message is mail or belongs to a job. Those have to be ended before they are removed.
func pending(t finder.Trace) bool {
	return t.Place == streams.Waiting || t.Place == streams.Parked || t.Place == streams.Jobs || strings.Contains(t.Unit, "._jobs.")
}

// drop removes messages, and what nodes keep of them.
func (s *scan) drop(ctx context.Context, state erasure.State, traces []finder.Trace, unrecorded []string) error {
	if err := s.blankCalls(ctx, state.ID, traces, unrecorded); err != nil {
		return err
	}
	if err := s.purge(ctx, traces); err != nil {
		return err
	}
	// A node that cannot drop its own copies yet must not leave her in the agents' memory meanwhile.
	kept := s.onNodes(ctx, call{Step: stepForget, ID: state.ID, UpTo: state.Last})
	for _, seat := range state.Seats {
		if err := s.reread(ctx, state.ID, seat, unrecorded); err != nil {
			return errors.Join(kept, err)
		}
	}
	return kept
}

// reread has a seat's holder read the changed rows again. A seat that has no holder now reads its memory from the log.
func (e *Eraser) reread(ctx context.Context, id, seat string, unrecorded []string) error {
	for _, part := range erasure.Split(events.ErasureFound{Work: unrecorded}) {
		if _, err := e.onHolder(ctx, call{Step: stepReread, ID: id, Seat: seat, Work: part.Work}); err != nil {
			return fmt.Errorf("update the memory of %s: %w", seat, err)
		}
	}
	return nil
}

// purge removes messages in their order.
func (s *scan) purge(ctx context.Context, traces []finder.Trace) error {
	if err := s.Files.EraseVisitor(ctx, s.Name); err != nil {
		return fmt.Errorf("erase the web chat: %w", err)
	}
	for _, t := range traces {
		var err error
		switch t.Stream {
		case events.StreamWork: // without its completion, mail could run again
		case events.StreamBlobs:
			err = s.Files.EraseGroup(ctx, t.Data)
		default:
			err = s.Store.Stream(t.Stream).Erase(ctx, t.Seq)
		}
		if err != nil && !errors.Is(err, events.ErrNotFound) {
			return fmt.Errorf("erase position %d of %s: %w", t.Seq, t.Stream, err)
		}
	}
	return nil
}
