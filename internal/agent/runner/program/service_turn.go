package program

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/service"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

const (
	// maxReceived bounds what a service may send in one turn, in bytes. Without it, endless previews would keep the node
	// busy until the turn's timeout.
	maxReceived = 64 << 20
	// alivePerTTL is how many signs of life a service gets in a lease TTL.
	alivePerTTL = 5
)

var (
	aliveLine    = []byte(`{"type":"alive"}` + "\n")
	serviceTrace = Trace{Program: "the service", remote: true}
	turnTooLong  = fmt.Sprintf("it sent more than %d MiB in one turn", maxReceived>>20)
)

// serviceTurn is one turn on a connection. It makes its calls on the goroutine of Run, as other turns do. Neither a fault
// of the service nor the end of the connection interrupts a call, whose outcome would then be unknown.
type serviceTurn struct {
	Service
	conn   *service.Conn
	name   string // of the run
	router router
	route  *route
	calls  *programCalls
	fence  func() error // of the tenure alone: a service whose turn has suspended has yet to send its state

	received atomic.Int64          // bytes
	aborted  atomic.Pointer[error] // the first reason for which the node has closed the connection
}

func (s Service) newTurn(ctx context.Context, conn *service.Conn, req runner.Request, calls runner.Calls) *serviceTurn {
	t := &serviceTurn{Service: s, conn: conn, name: req.RunID, calls: callsOfProgram(req, calls), fence: calls.FenceOfTenure}
	t.calls.files = &fetchedFiles{req: req, fence: t.fence}
	t.route = t.router.open(req.RunID, preview.From(ctx), req.About)
	if !s.Scoped || !conn.Reused() {
		t.router.sole = req.RunID
	}

	return t
}

// run has the service do the turn, and then keeps or closes the connection.
func (t *serviceTurn) run(ctx context.Context, first []byte) (reply runner.Reply, err error) {
	t.conn.Receive(t.receive)
	unwatch := context.AfterFunc(ctx, func() { t.stop(ctx) })
	t.conn.Send(ctx, first)

	var signs sync.WaitGroup
	alive, endSigns := context.WithCancel(ctx)
	signs.Go(func() { t.sendSigns(alive) })

	defer func() { // also when calls panics
		t.router.close(t.name)
		if reply.JSON == nil || t.Scoped && t.router.hadUnnamed() {
			t.conn.Close(nil)
		}

		endSigns()
		signs.Wait()
		if unwatch() {
			t.conn.Keep() // unless it is closed
		}
	}()

	reply, err = t.converse(ctx)
	if t.received.Load() > 0 {
		t.conn.Reached()
	}
	if err != nil {
		err = t.calls.blame(err)
	}

	return reply, err
}

// converse makes the turn's calls until its last line, or until the connection has ended.
func (t *serviceTurn) converse(ctx context.Context) (runner.Reply, error) {
	for {
		if ctx.Err() != nil {
			t.stop(ctx)
		}
		ended := t.conn.Err() // first, so that no line and no abort before the end is missed
		if why := t.aborted.Load(); why != nil {
			return runner.Reply{}, *why
		}

		l, ok := t.router.next(t.route)
		switch {
		case !ok && ended != nil:
			return runner.Reply{}, t.lost(ctx, ended)
		case !ok:
			select {
			case <-t.route.ready:
			case <-t.conn.Done():
			}
		case l.fault != nil:
			t.broke(*l.fault)
		case l.Type == LineDone:
			return runner.Reply{JSON: l.Reply, Did: l.Did}, nil
		case l.Type == LineFailed:
			return runner.Reply{Did: l.Did}, l.failure(serviceTrace)
		case ended != nil && l.Tool != tool.NameCharge && t.router.awaits(t.name): // the turn is going to fail
		default:
			t.answer(ctx, l.Line)
		}
	}
}

func (t *serviceTurn) answer(ctx context.Context, call Line) {
	// Tools are listed for a model, which may ask again for what an open job has.
	if call.Tool == tool.NameListTools {
		t.calls.ExpectModel()
	}

	result, err := t.calls.answer(ctx, "", call)
	switch {
	case errors.Is(err, runner.ErrFenced):
		t.abort(err, fencedLine)
	case call.Tool == nameFetchAttachment && errors.As(err, new(*runner.WaitError)):
		t.abort(err, cancelLine(t.name))
	default:
		t.conn.Send(ctx, result)
	}
}

// receive queues a line for converse. A fault closes the connection at once, ahead of the calls that are queued.
func (t *serviceTurn) receive(line []byte) {
	if !t.router.awaits(t.name) { // the turn's last line stands
		t.conn.Close(nil)
		return
	}
	if t.received.Add(int64(len(line))) > maxReceived {
		t.broke(ProtocolError{What: turnTooLong})
		return
	}

	stray := t.router.route(line)
	switch fault := t.router.faultOf(t.route); {
	case fault != nil:
		t.broke(*fault)
	case stray != nil: // not quoted, since it may be about another customer
		t.broke(ProtocolError{What: `a line is not a JSON object with the "run" of the current turn`})
	}
}

// sendSigns tells the service that the node still holds the seat, until ctx ends or the fence closes.
func (t *serviceTurn) sendSigns(ctx context.Context) {
	for retry.Sleep(ctx, t.LeaseTTL/alivePerTTL) {
		if err := t.fence(); err != nil {
			t.abort(err, fencedLine)
			return
		}
		t.conn.Send(ctx, aliveLine)
	}
}

// abort ends the turn with err, and closes the connection after a last line. It may be called from any goroutine.
func (t *serviceTurn) abort(err error, last []byte) {
	t.aborted.CompareAndSwap(nil, &err)
	t.conn.Close(last)
}

func (t *serviceTurn) broke(fault ProtocolError) {
	fault.Trace = serviceTrace
	t.abort(&fault, cancelLine(t.name))
}

// stop aborts a turn whose context has ended.
func (t *serviceTurn) stop(ctx context.Context) {
	cause := context.Cause(ctx)
	if errors.Is(cause, errTimeout) {
		t.abort(&TimeoutError{After: t.Timeout, Trace: serviceTrace}, cancelLine(t.name))
		return
	}

	t.abort(fmt.Errorf("the service's turn was stopped: %w", cause), fencedLine)
}

// lost returns the error of a turn whose connection has ended before its last line.
func (t *serviceTurn) lost(ctx context.Context, why error) error {
	if errors.Is(why, service.ErrRefused) && t.received.Load() == 0 {
		t.conn.Refused()
		return notReached(ctx, why)
	}

	return fmt.Errorf("the service did not finish the turn: %w%s", why, serviceTrace)
}
