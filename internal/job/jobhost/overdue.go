package jobhost

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const overdueEvery = time.Second

// EndOverdue ends the waits that outlast their role's decide_within or escalate_within, until ctx ends. limited lists the seats that have one.
func (h *Host) EndOverdue(ctx context.Context, limited func() []string) error {
	for retry.Sleep(ctx, overdueEvery) {
		for _, handle := range limited() {
			if s := h.of(handle); s != nil {
				s.lapseAll(ctx)
			}
		}
	}
	return nil
}

func (s *seat) lapseAll(ctx context.Context) {
	select {
	case <-s.established:
	default:
		return
	}
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	role, _ := s.Company().Role(s.handle())
	for _, j := range s.jobs() {
		if job.Overdue(*j, s.limitOf(role, *j), utcNow()) && s.lapse(ctx, j.Key) != nil {
			return // the next round tries again
		}
	}
}

// lapse ends the wait of a job if it is overdue.
func (s *seat) lapse(ctx context.Context, key string) error {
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
