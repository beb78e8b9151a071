package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/runner/service"
	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// leaseUntil is the Calls of a turn whose lease ends before its node notices.
type leaseUntil struct {
	runnertest.Calls
	end time.Time
}

func (l leaseUntil) Fence() error {
	if time.Now().Before(l.end) {
		return nil
	}
	return runner.ErrFenced
}

func (l leaseUntil) FenceOfTenure() error { return l.Fence() }

func (l leaseUntil) Call(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
	return nil, l.Fence()
}

func TestH7ServiceGetsNothingAfterTheLease(t *testing.T) {
	for _, c := range []struct {
		lease, ends  time.Duration
		calls        string // after 4 seconds
		turns, signs int64
	}{
		{0, 0, "", 0, 0},
		{7 * time.Second, 9 * time.Second, "", 1, 2},
		{4 * time.Second, 4 * time.Second, "send", 1, 1},
		{4 * time.Second, 4 * time.Second, "fetch_attachment", 1, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := &servicetest.Server{Agent: func(t *servicetest.Turn) {
				if c.calls != "" && retry.Sleep(t.Context, 4*time.Second) {
					t.Call(c.calls, "{}")
				}
			}}
			pool := service.NewPool(service.Deps{Dial: server.Dial, Log: slog.New(slog.DiscardHandler), Endpoint: func(context.Context, string) (service.Endpoint, error) {
				return service.Endpoint{URL: "ws://localhost", Hide: strings.Clone, KeepAlive: time.Hour}, nil
			}})
			defer pool.Close(t.Context())
			pool.Up(t.Context(), component.Held{Tenure: commands.Tenure{Lease: events.SeatLease("dev")}})

			began := time.Now()
			remote := program.Service{Pool: pool, Timeout: time.Minute, LeaseTTL: 15 * time.Second}
			_, err := remote.Run(t.Context(), runner.Request{Seat: "dev"}, leaseUntil{end: began.Add(c.lease)})
			if !errors.Is(err, runner.ErrFenced) || time.Since(began) != c.ends {
				t.Errorf("%+v: ended after %v with %v", c, time.Since(began), err)
			}

			synctest.Wait()
			if server.Turns.Load() != c.turns || server.Signs.Load() != c.signs || server.Open.Load() != 0 {
				t.Errorf("%+v: %d turns, %d signs of life, %d open connections", c, server.Turns.Load(), server.Signs.Load(), server.Open.Load())
			}
		})
	}
}
