package turn

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner/service"
	"github.com/seat-tenure/tenure/internal/lib/health"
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

// outageRecheck is how often a seat asks whether the outage of its service is over.
const outageRecheck = 250 * time.Millisecond

// maxOutageWhy keeps the cause of an outage so short that a cursor stores it whole, in bytes.
const maxOutageWhy = 800

// Longest is how long Run may take: it is bounded, unless a call is not.
func (s Service) Longest() time.Duration { return s.Timeout + abandonFor }

// Run implements Runner. It returns a *WaitError if the service cannot be reached.
func (s Service) Run(ctx context.Context, req Request, calls Calls) (Reply, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, s.Timeout, errTimeout)
	defer cancel()

	req.run = rand.Text()
	req.traceParent = cmp.Or(tracing.TraceParent(ctx), req.Baggage.TraceParent)
	req.leaseTTL = s.LeaseTTL
	req = req.withFetchNames()
	first, err := encodeTurn(req)
	if err != nil {
		return Reply{}, err
	}

	conn, err := s.Pool.Get(ctx, req.Seat)
	if err != nil {
		return Reply{}, notReached(ctx, err)
	}
	if err := calls.Fence(); err != nil { // the handshake may have taken long
		conn.Close(nil)
		return Reply{}, fmt.Errorf("the service's turn %w: %w", errNotStarted, err)
	}

	return s.newTurn(ctx, conn, req, calls).run(ctx, first)
}

// notReached returns the error of a turn that the service has not begun.
func notReached(ctx context.Context, err error) error {
	meter.From(ctx).Unserved()
	if errors.Is(ctx.Err(), context.Canceled) {
		return fmt.Errorf("the service's turn %w: %w", errNotStarted, context.Cause(ctx))
	}

	return waitingError{outageWait(err), errNotStarted}
}

const outagePrefix = "the service cannot be reached, and mail waits for it: "

func outageWait(err error) *WaitError {
	why := outagePrefix
	if e, is := errors.AsType[*health.Error](err); is && e.Status == health.NotReached { // see outageKind
		why += "no connection: "
	}
	why += events.Shorten(err.Error(), maxOutageWhy)

	return &WaitError{Until: time.Now().Add(outageRecheck), Why: why, Harmless: true}
}

// outageKind returns the first clause of an outage's cause. The rest can differ at each probe, as a local port or the time does.
func outageKind(why string) string {
	kind, _, _ := strings.Cut(strings.TrimPrefix(why, outagePrefix), ": ")
	return kind
}

// serviceWait returns the wait of a seat whose service is known to be away, or nil.
func (w *Worker) serviceWait(handle string) *WaitError {
	if w.Hooks.ServiceOutage == nil {
		return nil
	}
	if err := w.Hooks.ServiceOutage(handle); err != nil {
		return outageWait(err)
	}

	return nil
}

// awaitService holds an attempt's mail during an outage. No turn runs that would record a new cause, such as a refused token
// once the service is up again, so the mail that has met the outage gets that as its last error here.
func (w *Worker) awaitService(ctx context.Context, a *attempt, wait WaitError) disposition {
	a.box.gate.waitFor(wait)

	cursor := a.box.cursor()
	mail, _ := aggregates.OpenMail(cursor.Open, a.todo[0].seq)
	last, _ := aggregates.Failure(cursor, 0)
	if !mail.Interrupted || mail.Running || outageKind(last.Why) == outageKind(wait.Why) {
		return held
	}

	return w.record(ctx, a.box.m, commands.Settlement{Nak: []uint64{mail.Seq}, Free: true, Undelivered: true, Why: wait.Why}, held)
}
