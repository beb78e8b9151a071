package server

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// watchLink reports a link that comes and goes. Any message counts as a sign of life: Raft sends some each second.
func (s *Server) watchLink(ctx context.Context) error {
	var link vitals.Link
	var before map[uint64]int64

	for retry.Sleep(ctx, vitals.LinkRound) {
		now := s.received()
		s.report(vitals.Flapping, link.Observe(anyGrew(before, now), time.Now()))
		before = now
	}

	return context.Cause(ctx)
}

// received returns how many messages have arrived on each open route.
func (s *Server) received() map[uint64]int64 {
	counts := map[uint64]int64{}
	routes, err := s.ns.Routez(nil)
	if err != nil {
		return counts
	}

	for _, route := range routes.Routes {
		counts[route.Rid] = route.InMsgs
	}

	return counts
}

func anyGrew(before, now map[uint64]int64) bool {
	for route, count := range now {
		if count > before[route] {
			return true
		}
	}

	return false
}
