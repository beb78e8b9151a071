package service

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/coder/websocket"

	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// MaxMessage is the longest message that a service may send, in bytes: a line of the exec protocol, and its newline.
const MaxMessage = 1<<20 + 1

const (
	sendLimit  = time.Minute
	closeLimit = time.Second
	// A connection that has been idle for pingAfter is checked before its next turn, since a firewall or a lost machine
	// drops it without a word.
	pingAfter = time.Second
	pingLimit = 2 * time.Second
)

// statusUnauthorized is the close code of a service that can check the token only after the handshake. It counts
// for refusalWindow; a service that sends it later may have begun its turn.
const (
	statusUnauthorized = 4401
	refusalWindow      = 2 * time.Second
)

// ErrRefused is why a connection has ended that the service closed with statusUnauthorized.
var ErrRefused = errors.New("it refused the token; check the role's headers and secrets")

// tooLongError is why a connection has ended on which the service sent more than MaxMessage at once.
type tooLongError struct{}

func (tooLongError) Error() string {
	return fmt.Sprintf("it sent a line of more than %d bytes", MaxMessage-1)
}

// Is makes it a runner.ErrTooLong.
func (tooLongError) Is(target error) bool { return target == runner.ErrTooLong }

var (
	errClosed  = errors.New("the node closed the connection")
	errUnasked = errors.New("it sent a message without a turn")
)

// A Conn is a connection to a service. It belongs to one turn from Pool.Get until Keep or Close, and otherwise to its pool.
// Send and Close may be called from any goroutine.
//
// It is read all the time, also during a long call, because the service's pings are answered only by a read.
type Conn struct {
	seat     *seat
	endpoint Endpoint
	ws       *websocket.Conn
	raw      net.Conn // below ws
	opened   time.Time

	receive atomic.Pointer[func(line []byte)] // nil between turns
	last    atomic.Pointer[[]byte]            // see Close
	open    context.Context                   // its cause is why the connection has ended
	end     context.CancelCauseFunc

	idleSince time.Time   // zero until it has been kept
	expiry    *time.Timer // runs while it is idle
}

// serve reads the connection until it ends, and then closes it.
func (c *Conn) serve() {
	ctx := context.WithoutCancel(c.open) // a read or write that is cancelled would prevent the closing handshake
	var reading sync.WaitGroup
	defer reading.Wait()
	reading.Go(func() { c.end(c.read(ctx)) })

	<-c.open.Done()
	c.seat.forget(c)

	// Errors do not matter any more: the connection is closed whatever the service does.
	_ = c.raw.SetDeadline(time.Now().Add(closeLimit))
	if last := c.last.Load(); last != nil {
		_ = c.write(ctx, *last)
	}
	_ = c.ws.Close(websocket.StatusNormalClosure, "")
}

func (c *Conn) read(ctx context.Context) error {
	for {
		kind, line, err := c.ws.Read(ctx)
		if err != nil {
			return c.describe(err)
		}

		receive := c.receive.Load()
		switch {
		case c.open.Err() != nil:
			return nil
		case receive == nil:
			return errUnasked
		case kind != websocket.MessageText:
			return errors.New("it sent a binary message; send each line as a text message")
		}

		(*receive)([]byte(c.endpoint.Hide(string(line))))
	}
}

// describe puts the error of a read into words for the service's team.
func (c *Conn) describe(err error) error {
	closed, isClose := errors.AsType[websocket.CloseError](err)
	switch {
	case errors.Is(err, websocket.ErrMessageTooBig):
		return tooLongError{}
	case !isClose:
		return fmt.Errorf("the connection broke %s: %w", c.age(), err)
	case closed.Code == statusUnauthorized && time.Since(c.opened) < refusalWindow:
		return ErrRefused
	case closed.Reason == "":
		return fmt.Errorf("it closed the connection with code %d %s", closed.Code, c.age())
	}

	return fmt.Errorf("it closed the connection with code %d and the reason %q %s", closed.Code, c.endpoint.Hide(closed.Reason), c.age())
}

// age says how old the connection is. The same age in each error points to a limit of the balancer.
func (c *Conn) age() string {
	return fmt.Sprintf("when it was %v old", time.Since(c.opened).Round(100*time.Millisecond))
}

// Receive has each further line passed to f, without the secrets of the headers. f must not block.
func (c *Conn) Receive(f func(line []byte)) { c.receive.Store(&f) }

// Send sends a line that ends in a newline. If that fails, the connection has ended when Send returns. Close
// interrupts it; the end of ctx does not, because that would drop the connection before its last line.
func (c *Conn) Send(ctx context.Context, line []byte) {
	if c.open.Err() != nil {
		return
	}

	stuck := time.AfterFunc(sendLimit, func() { c.end(fmt.Errorf("it did not read a message within %v", sendLimit)) })
	defer stuck.Stop()
	if c.write(context.WithoutCancel(ctx), line) != nil {
		<-c.open.Done() // the reader finds the reason, and perhaps the turn's last line before it
	}
}

func (c *Conn) write(ctx context.Context, line []byte) error {
	// A peer must close the connection if a text is not UTF-8, which the result of a tool need not be.
	text := bytes.TrimSuffix(line, []byte("\n"))
	if !utf8.Valid(text) {
		text = bytes.ToValidUTF8(text, []byte("\uFFFD"))
	}

	return c.ws.Write(ctx, websocket.MessageText, text)
}

// Done is closed when the connection has ended. If the service ended it, all its lines have been received by then.
func (c *Conn) Done() <-chan struct{} { return c.open.Done() }

// Err returns why the connection has ended, or nil.
func (c *Conn) Err() error { return context.Cause(c.open) }

// Reused reports whether the connection has carried an earlier turn.
func (c *Conn) Reused() bool { return !c.idleSince.IsZero() }

// Close ends the connection, with a last line unless that is nil. It does not block.
func (c *Conn) Close(last []byte) {
	if last != nil {
		c.last.CompareAndSwap(nil, &last)
	}
	c.end(errClosed)
}

// Keep offers the connection to the seat's next turns, for as long as its KeepAlive allows.
func (c *Conn) Keep() {
	c.receive.Store(nil)
	if !c.seat.keep(c) {
		c.Close(nil)
	}
}

// answers reports whether an idle connection is still good for a turn.
func (c *Conn) answers(ctx context.Context) bool {
	if time.Since(c.idleSince) < pingAfter {
		return c.Err() == nil
	}

	ctx, cancel := context.WithTimeout(ctx, pingLimit)
	defer cancel()

	return c.ws.Ping(ctx) == nil && c.Err() == nil
}
