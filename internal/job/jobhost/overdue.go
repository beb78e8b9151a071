package jobhost

import (
	"context"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const overdueEvery = time.Second

// EndOverdue fires timers, and ends the other waits that have lasted as long as they may, until ctx ends.
func (h *Host) EndOverdue(ctx context.Context) error {
	for retry.Sleep(ctx, overdueEvery) {
		for _, s := range h.all() {
			s.lapseAll()
		}
	}
	return nil
}

// lapseAll ends the seat's overdue waits in a goroutine of the seat, so that many of them, or a slow write, delay no other seat.
func (s *seat) lapseAll() {
	if s.lapsing.Load() {
		return
	}

	var overdue []string
	now := utcNow()
	role := sync.OnceValue(func() company.Role { r, _ := s.Company().Role(s.handle()); return r })
	for _, j := range s.jobs() {
		mayBe := j.State == events.JobWaiting && !j.Due.After(now) // spares thousands of timers the rest
		if mayBe && job.Overdue(*j, s.limitOf(role(), *j), now) {
			overdue = append(overdue, j.Key)
		}
	}
	if len(overdue) == 0 {
		return
	}

	s.lapsing.Store(true)
	s.spawn(func(ctx context.Context) {
		defer s.lapsing.Store(false)
		for _, key := range overdue {
			if s.lapse(ctx, key) != nil {
				return // the next round tries again
			}
		}
	})
}

// lapse ends the wait of a job if it is overdue.
func (s *seat) lapse(ctx context.Context, key string) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	role, _ := s.Company().Role(s.handle())
	_, err := s.update(ctx, key, func(j job.Record) (job.Record, bool, error) {
		now := utcNow()
		limit := s.limitOf(role, j)

		return job.Lapse(j, strictyaml.ShortDuration(limit), now), job.Overdue(j, limit, now), nil
	})
	return err
}

// limitOf returns for how long j may wait for a person; 0 is for ever.
func (s *seat) limitOf(role company.Role, j job.Record) time.Duration {
	switch {
	case j.Since.Before(broker.RestorationOf(s.Store).LostUntil): // the lost fleet may have ended this wait, and resumed the agent
		return 0
	case j.Taking != nil:
		return role.EscalateWithinOrDefault()
	default:
		return role.DecideWithin
	}
}
