package repository

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// A Stream reads the event log from its leader; broker.Stream does.
type Stream interface {
	Next(ctx context.Context, filter string, from uint64) (events.Message, error)
}

// Records are all the places that may show that a seat has had some mail. The ledger alone lacks mail that waits, or that was
// parked, dropped, kept for a person or erased. They also say who is blocked.
type Records struct {
	Subjects   events.Subjects
	Mail, Dead Stream
	Jobs       func(handle string) []*job.Record
	Completed  func(ctx context.Context, handle, id string) (events.TurnCompleted, bool, error)
	Erased     func(handle, id string) (bool, error)
	Blocked    func(ctx context.Context, sender string) (bool, error)
}

// errFleet marks failures that say nothing about the repository.
var errFleet = errors.New("the event log is unavailable")

// A history knows which mail one seat has had.
type history struct {
	Records
	seat string

	learned            map[string]time.Time // when, by the mail's id
	mailRead, deadRead uint64
}

// has reports whether the seat has had mail with one of these ids. It looks in the order in which mail moves, so that it
// misses none that moves meanwhile.
func (h *history) has(ctx context.Context, ids ...string) (bool, error) {
	if h.remembers(ids...) {
		return true, nil
	}

	kept := h.inJobs(ids) // mail that was kept for a person can also move back to the inbox
	if err := h.catchUp(ctx); err != nil {
		return false, fmt.Errorf("%w: %w", errFleet, err)
	}
	if kept || h.inJobs(ids) {
		h.note(ids[0])
	}

	for i := 0; i < len(ids) && !h.remembers(ids...); i++ {
		_, ended, err := h.Completed(ctx, h.seat, ids[i])
		if err == nil && !ended {
			ended, err = h.Erased(h.seat, ids[i])
		}
		if err != nil {
			return false, fmt.Errorf("%w: %w", errFleet, err)
		}
		if ended {
			h.note(ids[i])
		}
	}

	return h.remembers(ids...), nil
}

func (h *history) remembers(ids ...string) bool {
	return slices.ContainsFunc(ids, func(id string) bool { return !h.learned[id].IsZero() })
}

func (h *history) note(id string) {
	if strings.HasPrefix(id, prefix) {
		h.learned[strings.Clone(id)] = time.Now()
	}
}

// prune forgets the mail of events that are too old to be sent.
func (h *history) prune(now time.Time) {
	maps.DeleteFunc(h.learned, func(_ string, at time.Time) bool { return now.Sub(at) > maxAge+clockMargin })
}

func (h *history) inJobs(ids []string) bool {
	for _, j := range h.Jobs(h.seat) {
		consumed := slices.ContainsFunc(ids, func(id string) bool { return job.Names(j, id) })
		kept := slices.ContainsFunc(job.Messages(*j), func(m events.JobMessage) bool { return slices.Contains(ids, m.ID) })
		if consumed || kept {
			return true
		}
	}
	return false
}

// catchUp notes what has reached the seat's inbox or its parked mail since the last call.
func (h *history) catchUp(ctx context.Context) error {
	err := readOn(ctx, h.Mail, h.Subjects.Mail(h.seat, events.Inbox), &h.mailRead, func(m events.Message) error {
		h.note(m.Header.Get(events.HeaderID))
		return nil
	})
	if err != nil {
		return err
	}

	return readOn(ctx, h.Dead, h.Subjects.Dead(h.seat, "*"), &h.deadRead, func(m events.Message) error {
		r, err := events.Decode(h.Subjects, m)
		if parked, ok := r.Event.(events.MailParked); ok {
			h.note(parked.EventID)
		}
		return err
	})
}

func readOn(ctx context.Context, s Stream, filter string, position *uint64, each func(events.Message) error) error {
	for {
		m, err := s.Next(ctx, filter, *position+1)
		if errors.Is(err, events.ErrNotFound) {
			return nil
		}
		if err == nil {
			err = each(m)
		}
		if err != nil {
			return err
		}
		*position = m.Seq
	}
}

// busy reports whether a conversation has an open job, or one that has yet to post its reply.
func (h *history) busy(at address) bool {
	return slices.ContainsFunc(h.Jobs(h.seat), func(j *job.Record) bool {
		return strings.EqualFold(j.Conversation, at.conversation()) && (job.Open(*j) || j.Post != "")
	})
}
