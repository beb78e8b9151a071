package meter_test

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// electingStore has streams that only patient work can read, as while they elect their first leader.
type electingStore struct {
	broker.Store
	stop func() // called after the first read
}

func (s electingStore) Stream(st events.Stream) broker.Stream {
	return electingStream{s.Store.Stream(st), s.stop}
}

type electingStream struct {
	broker.Stream
	stop func()
}

func (s electingStream) Info(ctx context.Context) (broker.StreamInfo, error) {
	defer s.stop()
	if !retry.IsPatient(ctx) {
		return broker.StreamInfo{}, events.ErrUnavailable
	}

	return s.Stream.Info(ctx)
}

func TestAStartWaitsForTheFirstLeaderWithoutAWarning(t *testing.T) {
	f := seattest.New(t, 15*time.Second)
	f.Seats("desk")

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var log bytes.Buffer
	current := func() (company.Company, bool) { return company.Company{}, true }

	m := meter.New(electingStore{f.Conn, stop}, f.Op, current, slog.New(slog.NewTextHandler(&log, nil)))
	if err := m.Run(ctx); err != nil || strings.Contains(log.String(), "usage_unreadable") {
		t.Errorf("got %v, and the log has: %s", err, &log)
	}
}
