package program

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/service"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
)

// Service speaks the protocol of Exec with an agent that runs elsewhere, over a connection that carries one turn at a time.
// It cannot end that agent (H7). Once Run has returned, the attempt can make no further call.
type Service struct {
	Pool     *service.Pool
	Timeout  time.Duration // of a whole run; above 0
	LeaseTTL time.Duration // of the seat; above 0
	// Scoped says that the seat keeps its customers' memories apart. A connection is then reused only if each of its lines
	// names its run, so that no late line reaches another customer's turn.
	Scoped bool
}

// Traits implements runner.Runner.
func (s Service) Traits() runner.Traits {
	return runner.Traits{Longest: s.Timeout + runner.AbandonFor, Reports: true}
}

// Run implements runner.Runner. It returns a *WaitError if the service cannot be reached.
func (s Service) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, s.Timeout, errTimeout)
	defer cancel()

	req.RunID = rand.Text()
	req.TraceParent = cmp.Or(tracing.TraceParent(ctx), req.Baggage.TraceParent)
	req.LeaseTTL = s.LeaseTTL
	req = withFetchNames(req)
	first, err := runner.EncodeTurn(req)
	if err != nil {
		return runner.Reply{}, err
	}

	conn, err := s.Pool.Get(ctx, req.Seat)
	if err != nil {
		return runner.Reply{}, notReached(ctx, err)
	}
	if err := calls.Fence(); err != nil { // the handshake may have taken long
		conn.Close(nil)
		return runner.Reply{}, fmt.Errorf("the service's turn %w: %w", runner.ErrNotStarted, err)
	}

	return s.newTurn(ctx, conn, req, calls).run(ctx, first)
}

// notReached returns the error of a turn that the service has not begun.
func notReached(ctx context.Context, err error) error {
	meter.From(ctx).Unserved()
	if errors.Is(ctx.Err(), context.Canceled) {
		return fmt.Errorf("the service's turn %w: %w", runner.ErrNotStarted, context.Cause(ctx))
	}

	return runner.OutageWait(err).Because(runner.ErrNotStarted)
}
