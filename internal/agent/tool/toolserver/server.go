package toolserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient"
	"github.com/seat-tenure/tenure/internal/config/secret/oauth"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// server is one server of a seat. It reconnects on demand after the server has exited, hung or lost its session.
type server struct {
	Spec
	program  subprocess.Program
	endpoint mcpclient.Endpoint
	hide     subprocess.Hide
	log      *slog.Logger
	slots    slots           // of the calls in flight; nil: any number
	life     context.Context // ends when it is to end, and with it what waits for the server
	kill     context.CancelCauseFunc
	failed   func()                       // is called when a request could not reach the server
	checked  func(context.Context, error) // is called with the result of each start and each listing of tools

	catalog catalog     // owned by the seat's loop
	stale   atomic.Bool // the tools are to be listed again

	connecting slots // a lock that guards what follows, and whose wait can be canceled
	link       *link // nil: not connected
	why        string
	deaths     []time.Time

	closing sync.WaitGroup // sessions
}

// tokenParams returns the fields of a token request besides the client and its scopes.
func (s Spec) tokenParams() url.Values {
	params := url.Values{}
	if !s.isREST() { // MCP demands it, and some other token endpoints refuse it
		params.Set("resource", s.URL)
	}

	for name, value := range s.OAuth.Params {
		if value == "" {
			params.Del(name)
		} else {
			params.Set(name, value)
		}
	}

	return params
}

func newServer(ctx context.Context, spec Spec, log *slog.Logger) *server {
	s := &server{Spec: spec, log: log, hide: subprocess.Hide{spec.Hide}, connecting: make(slots, 1)}
	if spec.Calls > 0 {
		s.slots = make(slots, spec.Calls)
	}
	s.endpoint = mcpclient.Endpoint{URL: spec.URL, Headers: spec.Headers}
	if o := spec.OAuth; o != nil {
		client := oauth.Client{TokenURL: o.TokenURL, ID: o.ClientID, Secret: o.ClientSecret, Scopes: o.Scopes}
		client.Params = spec.tokenParams()
		s.endpoint.Tokens = oauth.NewTokens(client)
		s.hide = append(s.hide, s.endpoint.Tokens.Redact)
	}
	s.life, s.kill = context.WithCancelCause(context.WithoutCancel(ctx))
	return s
}

// within returns a context that ends with ctx, with the server, and after limit for that reason.
func (s *server) within(ctx context.Context, limit time.Duration, late string) (context.Context, context.CancelFunc) {
	ctx, end := context.WithCancelCause(ctx)
	ctx, cancel := timeLimit(ctx, limit, late)
	stop := context.AfterFunc(s.life, func() { end(context.Cause(s.life)) })
	return ctx, func() { stop(); cancel(); end(nil) }
}

// timeLimit returns a context that ends with ctx, and after limit for that reason.
func timeLimit(ctx context.Context, limit time.Duration, late string) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("%s within %v", late, limit))
}

func (s *server) withinStart(ctx context.Context) (context.Context, context.CancelFunc) {
	return s.within(ctx, cmp.Or(s.StartTimeout, startTimeout), "it did not start")
}

// open connects for the first time and lists the tools.
func (s *server) open(ctx context.Context) error {
	if s.isREST() {
		return s.offerOperations()
	}
	ctx, cancel := s.withinStart(ctx)
	defer cancel()
	if err := s.connect(ctx); err != nil {
		return err
	}
	if err := s.list(ctx); err != nil {
		return s.abort(ctx, "did not list its tools", err)
	}
	return nil
}

// connect starts the program, if there is one, and opens a session. The caller holds connecting, or is open.
func (s *server) connect(ctx context.Context) (err error) {
	l := &link{}
	toolsChanged := func() { s.stale.Store(true) }
	if s.URL != "" {
		l.session, err = s.endpoint.Connect(ctx, toolsChanged)
	} else {
		if l.proc, err = s.spawn(ctx); err != nil {
			return fmt.Errorf("the server %s: %s could not be started: %w", s.Name, s.Command[0], err)
		}
		l.session, err = mcpclient.ConnectStdio(ctx, l.proc, toolsChanged)
	}
	if s.link = l; err != nil {
		return s.abort(ctx, "did not answer", err)
	}
	return nil
}

func (s *server) spawn(ctx context.Context) (*subprocess.Child, error) {
	program := s.program
	if s.Confine != nil {
		program.Confined = s.Confine()
	}

	proc, err := program.Start()
	if err != nil {
		return nil, err
	}
	if err := proc.AwaitStart(ctx); err != nil {
		return nil, errors.Join(err, proc.End(ctx, subprocess.Farewell{}))
	}
	return proc, nil
}

// abort ends a server that did not start, and returns why.
func (s *server) abort(ctx context.Context, what string, err error) error {
	cause := err
	if err = cmp.Or(context.Cause(ctx), s.hidden(err)); errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("%w (if it needs longer, raise its start_timeout)", err)
	}
	left := s.drop(context.WithoutCancel(ctx))
	return errors.Join(health.Like(fmt.Errorf("the server %s %s: %w%s", s.Name, what, err, s.why), cause, health.NotReached), left)
}

// drop ends the connection, and the program. What is left of that is remembered, and ended with the seat. The
// caller holds connecting.
func (s *server) drop(ctx context.Context) (left error) {
	l := s.link
	if l == nil {
		return nil
	}
	if l.proc != nil {
		s.why, left = l.endProgram(ctx)
	}
	if l.session != nil && !l.closeAfterCalls() {
		s.closing.Go(func() { l.session.Close(ctx) })
	}
	s.link = nil
	return left
}

func (s *server) close(ctx context.Context) error {
	s.kill(errors.New("the seat moves, or has other servers now"))
	defer s.closing.Wait()
	s.connecting <- struct{}{}
	defer s.connecting.free()
	return s.drop(ctx)
}

// connected returns a working connection, a new one if necessary.
func (s *server) connected(ctx context.Context) (*link, error) {
	if !s.connecting.take(ctx) {
		return nil, context.Cause(ctx)
	}
	defer s.connecting.free()
	hung := s.link != nil && !s.link.session.Lost() && s.hangs(ctx, s.link)
	if err := cmp.Or(context.Cause(s.life), context.Cause(ctx)); err != nil { //nolint:contextcheck // why it ended
		return nil, err
	}
	if s.link != nil && !hung && !s.link.session.Lost() {
		return s.link, nil
	}
	if err := s.drop(ctx); err != nil {
		return nil, err
	}
	if hung {
		s.why = "; it had stopped answering"
	}
	if s.URL == "" { // a new session costs a request, so only programs are limited
		now := time.Now()
		s.deaths = slices.DeleteFunc(s.deaths, func(at time.Time) bool { return now.Sub(at) > deathsFor })
		if len(s.deaths) >= maxDeaths {
			return nil, fmt.Errorf("the server %s ended %d times in a minute%s", s.Name, len(s.deaths), s.why)
		}
		s.deaths = append(s.deaths, now)
		s.log.Warn("server_restarted", "hung", hung, "do", "`tenure seat logs` has its stderr")
	}
	s.why = ""
	s.stale.Store(true) // it may be another version now
	starting, cancel := s.withinStart(ctx)
	defer cancel()
	if err := s.connect(starting); err != nil {
		if errors.Is(ctx.Err(), context.Canceled) && s.URL == "" { // a turn that was stopped must not cost the others a restart
			s.deaths = s.deaths[:len(s.deaths)-1]
		}
		return nil, err
	}
	return s.link, nil
}
