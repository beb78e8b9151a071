// Package service has a node's WebSocket connections to the agents that teams deploy themselves. It carries lines, and
// leaves their meaning to package program.
//
// The holder opens one connection for each running turn. It is the attempt's only way to call a tool, so closing it
// fences the service. If a service called back instead, every node would need a listener that services can reach. With
// one connection for all turns, a load balancer would send them all to one machine.
//
//   - keep_alive bounds a connection's age and not its idle time, or a busy seat would never leave an old copy of the
//     service.
//   - A broken connection is never retried within its attempt, because the service may have acted.
//   - A service states its version in a field of any line, because a call for that would cost each turn a round trip.
//     An approved call is attested with the version that asked for it, since no agent runs when it is made.
package service

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// dialTries lets a turn get past a broken machine that its balancer still chooses.
const dialTries = 3

var (
	// ErrNotHeld means that the seat's tenure on this node has ended.
	ErrNotHeld = errors.New("the seat has left this node")
	// ErrNoService is what Deps.Endpoint returns for a role with another runner.
	ErrNoService = errors.New("the role no longer has a service")
)

// Deps is what a Pool needs of its node.
type Deps struct {
	// Endpoint returns that of a seat's role, as it is now.
	Endpoint func(ctx context.Context, handle string) (Endpoint, error)
	Dial     Dialer // nil: the network
	Health   health.Reporter
	Log      *slog.Logger
}

// A Pool has the connections of a node's seats. It is a part of each seat, so no connection outlives its tenure. A
// connection is opened only in place of an idle one or if none is idle, so a seat has no more than it runs turns at once.
type Pool struct {
	deps    Deps
	client  *http.Client
	seats   sync.Map       // *seat by handle
	running sync.WaitGroup // of connections and probes
}

// seat is one tenure's part of the pool.
type seat struct {
	pool    *Pool
	handle  string
	held    context.Context // ends with the tenure
	release context.CancelCauseFunc

	mu     sync.Mutex // guards what follows
	idle   []*Conn    // longest idle first; empty during an outage
	outage error      // not nil exactly while the probe runs
}

// NewPool returns a pool without seats.
func NewPool(deps Deps) *Pool { return &Pool{deps: deps, client: newClient(deps.Dial)} }

// Name implements component.Part.
func (*Pool) Name() string { return "service" }

// Warm implements component.Part.
func (*Pool) Warm(context.Context, string) error { return nil }

// Up implements component.Part. It connects to nothing, because an outage must not keep a seat from its node.
func (p *Pool) Up(ctx context.Context, held component.Held) error {
	s := &seat{pool: p, handle: held.Tenure.Lease.ID}
	s.held, s.release = context.WithCancelCause(context.WithoutCancel(ctx))
	p.seats.Store(s.handle, s)

	return nil
}

// Down implements component.Part. From then on no line of the seat's connections is received.
func (p *Pool) Down(_ context.Context, handle string, _ component.Mode) error {
	if s := p.seat(handle); s != nil {
		s.release(ErrNotHeld)
		p.seats.Delete(handle)
	}

	return nil
}

// Close ends all connections, and waits for them.
func (p *Pool) Close(context.Context) {
	for _, s := range p.seats.Range {
		s.(*seat).release(ErrNotHeld)
	}
	p.running.Wait()
}

func (p *Pool) seat(handle string) *seat {
	found, _ := p.seats.Load(handle)
	s, _ := found.(*seat)
	return s
}

// Get returns a connection for one turn of a seat. If the service cannot be reached, an outage begins.
func (p *Pool) Get(ctx context.Context, handle string) (*Conn, error) {
	s := p.seat(handle)
	if s == nil {
		return nil, ErrNotHeld
	}

	c, err := s.connect(ctx)
	stopped := errors.Is(ctx.Err(), context.Canceled) // which says nothing about the service
	if err != nil && !stopped {
		s.beginOutage(err)
	}

	return c, err
}

func (s *seat) connect(ctx context.Context) (*Conn, error) {
	endpoint, err := s.pool.deps.Endpoint(ctx, s.handle)
	if err != nil {
		return nil, err
	}

	if c := s.takeIdle(); c != nil {
		if c.endpoint.equal(endpoint) && c.answers(ctx) {
			return c, nil
		}
		c.Close(nil)
	}

	for try := 1; ; try++ {
		c, err := s.dial(ctx, endpoint)
		if err == nil || try == dialTries || ctx.Err() != nil {
			return c, err
		}
	}
}

// takeIdle returns the connection that has waited longest, so that turns go round all the machines; nil for none.
func (s *seat) takeIdle() *Conn {
	s.mu.Lock()
	defer s.mu.Unlock()

	for len(s.idle) > 0 {
		c := s.idle[0]
		s.idle = slices.Delete(s.idle, 0, 1)
		if c.expiry.Stop() {
			return c
		}
	}

	return nil
}

// keep makes a connection idle, and reports whether it may be.
func (s *seat) keep(c *Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	left := c.endpoint.KeepAlive - time.Since(c.opened)
	if left <= 0 || s.outage != nil || c.Err() != nil {
		return false
	}

	c.idleSince = time.Now()
	c.expiry = time.AfterFunc(left, func() { c.Close(nil) })
	s.idle = append(s.idle, c)

	return true
}

// forget removes a connection that has ended from the idle ones.
func (s *seat) forget(c *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if i := slices.Index(s.idle, c); i >= 0 {
		c.expiry.Stop()
		s.idle = slices.Delete(s.idle, i, i+1)
	}
}
