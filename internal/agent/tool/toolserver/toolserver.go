// Package toolserver gives seats the tools of MCP servers. A server is a program that runs on the node for as
// long as the node holds the seat, or an HTTP server that the node talks to for the seat. That can also
// be a REST API.
//
//   - toolserver.go: the servers come up before all else that a seat has, and are gone before it moves.
//   - warm.go: a handoff starts them before the seat arrives.
//   - reconcile.go: the loop that replaces a seat's servers after a revision or a rotated secret.
//   - set.go, server.go, link.go: a seat's servers, one server, and one connection to it.
//   - users.go: servers that were replaced stay for the turns that began with them.
//   - catalog.go, names.go, resources.go: the tools that agents are offered.
//   - call.go, result.go: a call, which is executed at most once, and its result.
//   - rest.go: the tools and calls of a REST API.
//
// A request to an MCP server is sent again only if the server has refused it for an expired session or token.
// The OAuth token endpoint is never discovered, since the server could then choose where the client secret
// goes.
//
// The idempotency key of a REST call is random. One that was derived from the work would make an API ignore a
// call that the agent repeats on purpose, and the record of calls already guards against a repeat after a
// crash.
package toolserver

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// Limits of a seat's servers.
const (
	startTimeout = 45 * time.Second // to start and list the tools, unless Spec.StartTimeout says otherwise
	turnWait     = 45 * time.Second // for new servers, before a turn begins with the old ones
	maxTools     = 512              // of a seat
	callFor      = 5 * time.Minute  // unless Spec.Timeout says otherwise
	maxChanging  = 8                // seats whose servers are prepared or replaced at once
	warmWait     = 10 * time.Second // for a slot, in Warm; with startTimeout it is less than a handoff allows
	maxDeaths    = 3                // restarts of a server in deathsFor
	deathsFor    = time.Minute
)

// Spec describes one server of a seat.
type Spec struct {
	Name    string
	Command []string          // of a program; nil for a server at URL
	Dir     string            // where the program works
	User    *subprocess.User  // runs it; nil: the node's user
	Env     []string          // of the program, beside the node's
	Limits  subprocess.Limits // of the program and all that it starts
	// Confine returns what the program sees, at each of its starts; nil: it sees all that its user may.
	Confine func() *subprocess.Confinement
	Own     []string                 // the folders that it can then change
	URL     string                   //
	Headers map[string]string        // of requests to URL
	Timeout time.Duration            // of a call; 0 is five minutes
	Result  int                      // bytes of a result that are passed on; 0 is 1 MiB
	Calls   int                      // at once; 0 for any number
	Here    bool                     // what its tools change stays on this machine
	Reads   []string                 // tools that change nothing, although the server does not declare it
	Hide    func(text string) string // removes the secrets from what the server says; nil: it has none

	StartTimeout time.Duration      // to start and list the tools; 0 is 45 seconds
	Tools        []string           // names of the tools to offer, in which * is any text; none: all
	OAuth        *ClientCredentials // nil: requests to URL carry no access token

	PassRequester bool // each call has the requester of its turn in _meta

	Operations []rest.Operation // if there are any, URL is that of a REST API
}

// ClientCredentials are the OAuth credentials with which a server's access tokens are obtained.
type ClientCredentials struct {
	TokenURL, ClientID, ClientSecret string
	Scopes                           []string
	Params                           map[string]string // more fields of the token request; an empty value removes one
}

// equal reports whether both are the same servers, with the same secrets.
func equal(a, b []Spec) bool {
	return slices.EqualFunc(a, b, func(a, b Spec) bool {
		a.Hide, b.Hide = nil, nil       // it follows from the secrets
		a.Confine, b.Confine = nil, nil // and this from Command and Own
		return reflect.DeepEqual(a, b)
	})
}

// Servers has the servers of the seats that this node holds. It is a part of the seat.
type Servers struct {
	Gone func(handle string) // if set, Down calls it once no process of the seat's servers is left
	// Unreachable, if set, is called when a server of the seat has stayed unreachable. It must not wait for Down.
	Unreachable func(handle string)
	// Overlap, if set, reports whether the seat runs several turns at once. Each then keeps the servers that it began
	// with until the context that it gave to Tools ends.
	Overlap func(handle string) bool
	// Health, if set, is told whether MCP servers start and list their tools.
	Health health.Reporter
	// Wrote, if set, is told each line that a server's program writes to stderr. It must not block.
	Wrote func(handle string, epoch uint64, line string, cut bool)

	of     func(ctx context.Context, handle string) ([]Spec, error)
	mark   subprocess.Mark
	log    *slog.Logger
	life   context.Context
	end    context.CancelFunc
	beside sync.WaitGroup // goroutines that start or end servers

	reading  slots // of a revision's servers and their secrets
	starting slots // of servers that are prepared or replaced, unless a turn waits for them
	warmWait time.Duration

	mu    sync.Mutex // guards what follows
	seats map[string]*seat
	warm  map[string]*ahead
}

// slots bounds how many seats do something at once: a handoff or an apply may concern every seat.
type slots chan struct{}

// take waits for a slot and reports whether there is one. free gives it back.
func (s slots) take(ctx context.Context) bool {
	select {
	case s <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s slots) free() { <-s }

// New returns the servers of a node that holds no seat yet. of returns the servers that a seat is to have,
// with their secrets; an error refuses the seat.
func New(ctx context.Context, of func(ctx context.Context, handle string) ([]Spec, error), mark subprocess.Mark, log *slog.Logger) *Servers {
	if mark.Started == nil {
		mark.Started = &subprocess.Started{}
	}
	s := &Servers{of: of, mark: mark, log: log, reading: make(slots, maxChanging), starting: make(slots, maxChanging), seats: map[string]*seat{}, warm: map[string]*ahead{}, warmWait: warmWait}
	s.life, s.end = context.WithCancel(context.WithoutCancel(ctx))
	return s
}

// Close ends what is under way for seats that could not be released, and waits for it.
func (s *Servers) Close() {
	s.mu.Lock() // else a loop could begin while Wait returns
	s.end()
	seats := slices.Collect(maps.Values(s.seats))
	s.mu.Unlock()
	for _, st := range seats {
		st.loop.Wait()
		st.retiring.Wait()
	}
	s.beside.Wait()
}

// Name implements component.Part.
func (s *Servers) Name() string { return "servers" }

// owner is whose programs they are, see subprocess.Program: a turn's are ended before theirs.
func owner(handle string) string { return handle + ":servers" }

// Up implements component.Part. A server that does not start refuses the seat: its agent would work without
// tools that it needs.
func (s *Servers) Up(ctx context.Context, held component.Held) error {
	handle := held.Tenure.Lease.ID
	st := &seat{Servers: s, handle: handle, epoch: held.Tenure.Epoch, wake: make(chan struct{}, 1)}
	st.ctx, st.stop = context.WithCancel(s.life) // it outlives the acquisition
	s.mu.Lock()
	prepared := s.warm[handle]
	delete(s.warm, handle)
	s.seats[handle] = st
	s.mu.Unlock()
	one := prepared.take(ctx)
	if one != nil {
		s.mark.Started.Claimed(owner(handle))
	}
	specs, err := s.of(ctx, handle)
	if err != nil {
		return errors.Join(err, one.end(ctx))
	}
	if one != nil && !equal(one.specs, specs) {
		if err := one.end(ctx); err != nil {
			return err
		}
		one = nil
	}
	if one == nil {
		if err := s.mark.Started.EndChildren(ctx, owner(handle)); err != nil {
			return err
		}
		if one, err = s.startThese(ctx, handle, held.Tenure.Epoch, specs); err != nil {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	st.running, st.tools, st.users, st.phase = one, one.tools, &one.users, dormant
	st.listed = one.tools
	if len(specs) > 0 || st.pending.any() {
		st.rouse()
	}
	return nil
}

// Down implements component.Part.
func (s *Servers) Down(ctx context.Context, handle string, _ component.Mode) error {
	s.mu.Lock()
	st := s.seats[handle]
	if st != nil {
		st.stop() // under mu, so that no loop begins afterwards
	}
	s.mu.Unlock()
	if st != nil {
		st.loop.Wait()
		st.retiring.Wait()
		_ = errors.Join(st.running.end(ctx), st.staged.end(ctx)) // what is left now may be gone when Down is called again
	}
	if err := s.mark.Started.EndChildren(ctx, owner(handle)); err != nil {
		return err
	}
	if s.Gone != nil {
		s.Gone(handle)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.seats, handle) // from here on servers can be prepared for it
	return nil
}

// Tools returns the tools of a seat's servers, for the turn that begins. If a new revision of the company or a new
// value of a secret gives the seat other servers, they replace the old ones now, between two turns.
func (s *Servers) Tools(ctx context.Context, handle string) []tool.Tool {
	life, overlaps := ctx, s.Overlap != nil && s.Overlap(handle)
	ctx, cancel := context.WithTimeout(ctx, turnWait)
	defer cancel()
	turn := turnRequest{tools: make(chan []tool.Tool), gaveUp: ctx.Done(), use: func(u *users) (undo func()) {
		if overlaps {
			return u.add(life)
		}
		return func() {}
	}}
	st := s.signal(handle, func(p *signals) { p.turns = append(p.turns, turn) })
	if st == nil {
		return nil
	}
	select {
	case tools := <-turn.tools:
		return tools
	case <-st.ctx.Done(): // this node is releasing the seat
		return nil
	case <-ctx.Done():
		s.mu.Lock()
		defer s.mu.Unlock()
		turn.use(st.users)
		return st.tools
	}
}

// Applied does not block. It starts the servers that a new revision of the company gives to the seats on this
// node. If they do not start, a seat keeps those that it has.
func (s *Servers) Applied() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, st := range s.seats {
		st.pending.revised = true
		st.rouse()
	}
}
