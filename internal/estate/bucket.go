package estate

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// createBucket creates the bucket for files as soon as the company has an estate, while all servers are likely to run.
// It returns once the bucket exists, or ctx ends.
func (s *Service) createBucket(ctx context.Context) {
	var warned time.Time
	for {
		err := broker.ObjectsOf(s.Store).Create(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		if time.Since(warned) >= alarmInterval {
			warned = time.Now()
			s.Log.Warn("estate_bucket_unavailable", "err", err, "do", "start all servers of the event log; until then, files cannot be stored")
		}
		if !retry.Sleep(ctx, s.Heartbeat) {
			return
		}
	}
}
