// Package hook is the listener on which outside services deliver events.
//
// A delivery is verified before it is parsed, and acknowledged only once its mail is stored. Anybody may reach the
// listener, so connections, time and memory are bounded, and errors tell the sender nothing about the node.
package hook

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/units"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

const (
	maxHeaderBytes  = 32 << 10
	readTimeout     = 10 * time.Second
	writeTimeout    = 30 * time.Second // covers reading the body and storing it
	idleTimeout     = 11 * time.Minute // longer than proxies keep an idle connection, so that they close it first
	shutdownTimeout = 3 * time.Second
	storeRetry      = 200 * time.Millisecond

	unknownLabel = "(unknown)" // senders choose paths, so these must not become metric labels
)

// A Route receives the deliveries to one path.
type Route struct {
	Label   string // in metrics and the node log
	Secret  string // its name on the nodes
	MaxBody int64
	Timeout time.Duration // for reading the secret and storing the mail
	// Verify checks the raw body against one line of the secret.
	Verify func(secret string, h http.Header, body []byte) error
	// Parse reads a verified delivery. An error is answered with 400.
	Parse func(h http.Header, body []byte) (Accepted, error)
}

// Accepted is a valid delivery: the mail to store, and the response once it is stored.
type Accepted struct {
	Mail     *events.Mail // nil: nothing is stored
	Status   int
	Response any
	// Before, if not nil, runs before the mail is stored, and may add to it. It must have a timeout of its own, and its
	// error is answered with 503.
	Before func(context.Context) error
	// Unwanted, if not nil, reports whether the delivery is to be ignored after all; see Screened.
	Unwanted func(context.Context) bool
}

// Screened returns what is to be done with the delivery. Call it before anything else.
func (a Accepted) Screened(ctx context.Context) Accepted {
	if a.Unwanted != nil && a.Unwanted(ctx) {
		return Ignored()
	}
	return a
}

// Ignored accepts a delivery that wakes nobody.
func Ignored() Accepted {
	return Accepted{Status: http.StatusOK, Response: map[string]bool{"ignored": true}}
}

// Deps is what a Receiver needs from its node.
type Deps struct {
	Self    events.Incarnation
	Company func() (company.Company, bool)
	// Routes finds the route of /KIND/NAME, by kind.
	Routes    map[string]func(c company.Company, name string) (Route, bool)
	Pages     map[string]http.Handler // answer everything below /KIND/ themselves
	Secret    func(ctx context.Context, name string) (string, error)
	Send      func(context.Context, events.Mail) (uint64, error)
	Ready     func() bool
	Withdrawn func() bool    // the node cannot apply the newest revision, so its hooks may be outdated
	Proxies   []netip.Prefix // their connections stand for many clients
	Count     func(label string, status int)
	Log       *slog.Logger

	SecretsDir string // the folder from which Secret reads; "" if it uses none
}

// Receiver is the listener's handler.
type Receiver struct {
	deps     Deps
	buffered atomic.Int64 // bytes of large bodies
	logging  rate.Sometimes
	readyLog rate.Sometimes // apart, so that health checks do not hide refused deliveries
	conns    connections
	guesses  *rate.Limiter
	short    sync.Map // names of the secrets that were warned of
}

// NewReceiver returns the handler of the listener.
func NewReceiver(deps Deps) *Receiver {
	return &Receiver{
		deps: deps, logging: rate.Sometimes{Interval: time.Second}, readyLog: rate.Sometimes{Interval: time.Minute},
		conns: connections{proxies: deps.Proxies, open: map[net.Conn]connection{}}, guesses: rate.NewLimiter(promptGuesses, promptGuesses),
	}
}

// Serve answers on l until ctx ends, and closes l.
func (s *Receiver) Serve(ctx context.Context, l net.Listener) error {
	server := &http.Server{
		Handler: s, ReadTimeout: readTimeout, WriteTimeout: writeTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeaderBytes,
		DisableGeneralOptionsHandler: true, ErrorLog: slog.NewLogLogger(s.deps.Log.Handler(), slog.LevelDebug),
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, conn)
		},
		ConnState: func(conn net.Conn, state http.ConnState) { s.conns.track(ctx, conn, state) },
	}
	defer server.Close()
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(l) }()
	select {
	case err := <-failed:
		return fmt.Errorf("hooks.listen: %w", err)
	case <-ctx.Done():
	}
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	_ = server.Shutdown(grace) // Close cuts off the rest
	if err := <-failed; !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("hooks.listen: %w", err)
	}
	return nil
}

// ServeHTTP implements http.Handler.
func (s *Receiver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if s.servePage(w, r) {
		return
	}
	route, found := s.route(r.URL.Path)
	var accepted Accepted
	var refused *refusal
	switch {
	case isHealthCheck(r):
		if !s.ready(r.Context()) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		return
	case r.URL.Path == "/ready":
		refused = wrongMethod(w, "GET, HEAD")
	case r.Method == http.MethodPost && s.deps.Withdrawn():
		refused = unavailable(errors.New("this node cannot apply the newest revision"))
	case !found:
		refused = &refusal{http.StatusNotFound, fmt.Errorf("no hook at %.100q", links.Without(r.URL.Path))}
	case r.Method != http.MethodPost:
		refused = wrongMethod(w, http.MethodPost)
	default:
		accepted, refused = s.receive(r, route)
	}
	status, response := accepted.Status, accepted.Response
	if refused != nil {
		status, response = refused.status, refused.response()
		s.logging.Do(func() {
			s.deps.Log.Warn("hook_refused", "hook", route.Label, "status", status, "reason", refused.reason.Error())
		})
	}
	s.deps.Count(route.Label, status)
	if status == http.StatusUnauthorized {
		s.delayGuess(r.Context())
	}
	respond(w, r, status, append(Marshal(response), '\n'))
}

// respond ignores errors, which mean that the sender has left.
func respond(w http.ResponseWriter, r *http.Request, status int, body []byte) {
	if status == http.StatusRequestEntityTooLarge || status == http.StatusServiceUnavailable {
		// Many senders read only once they have written all, and would see a reset in place of the status.
		control := http.NewResponseController(w)
		_ = control.EnableFullDuplex()
		w.Header().Set("Connection", "close")
		defer io.CopyN(io.Discard, r.Body, maxBuffered)
		defer control.Flush()
	}
	if status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "5")
	}
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

func (s *Receiver) route(path string) (Route, bool) {
	kind, name, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	if find, ok := s.deps.Routes[kind]; ok {
		c, _ := s.deps.Company()
		if route, found := find(c, name); found {
			return route, true
		}
	}
	return Route{Label: unknownLabel}, false
}

func (s *Receiver) receive(r *http.Request, route Route) (Accepted, *refusal) {
	body, charged, refused := s.readBody(r, route.MaxBody)
	defer s.buffered.Add(-charged)
	if refused != nil {
		return Accepted{}, refused
	}
	defer s.conns.protect(r)()
	// GitHub never retries, so a delivery is stored even if its sender has stopped waiting.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), route.Timeout)
	defer cancel()
	secret, err := s.deps.Secret(ctx, route.Secret)
	if err != nil {
		return Accepted{}, unavailable(err)
	}
	s.warnIfShort(route, secret)
	if refused := verify(route, secret, r.Header, body); refused != nil {
		return Accepted{}, refused
	}
	accepted, err := route.Parse(r.Header, body)
	if err != nil {
		return Accepted{}, &refusal{http.StatusBadRequest, err}
	}
	accepted = accepted.Screened(ctx)
	if accepted.Before != nil {
		if err := accepted.Before(context.WithoutCancel(ctx)); err != nil {
			return Accepted{}, unavailable(err)
		}
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), route.Timeout)
		defer cancel()
	}
	if accepted.Mail != nil {
		accepted.Mail.Baggage.TraceParent = r.Header.Get(events.HeaderTraceParent)
		refused = s.store(ctx, *accepted.Mail)
	}
	return accepted, refused
}

// errUnusableSecret is the node's fault, not the sender's.
var errUnusableSecret = errors.New("the secret is blank, or not in the form that the hook needs")

// verify accepts a proof made with any line of the secret.
func verify(route Route, secret string, h http.Header, body []byte) *refusal {
	refused := unavailable(errUnusableSecret)
	for _, key := range units.Keys(secret) {
		switch err := route.Verify(key, h, body); {
		case err == nil:
			return nil
		case !errors.Is(err, errUnusableSecret):
			refused = &refusal{http.StatusUnauthorized, err}
		}
	}
	return refused
}

// store retries until ctx ends. The ledger drops the copies that unknown outcomes leave.
func (s *Receiver) store(ctx context.Context, m events.Mail) *refusal {
	m.Mailbox, m.Type, m.Time, m.Source = events.Inbox, events.ExternalNotification, time.Now(), string(s.deps.Self)
	for {
		_, err := s.deps.Send(ctx, m)
		if err == nil {
			return nil
		}
		if !retry.Sleep(ctx, storeRetry) {
			return unavailable(err)
		}
	}
}
