// Package webchat lets the visitors of a site talk to a seat.
//
// A visitor's message becomes mail, and the seat's posts come back through the outbox of package channel. Both are
// added to the visitor's transcript in the broker, from which any node serves the browser. Anybody may call, so an
// error tells nothing about the node.
//
// A transcript is needed because a browser may be closed when the reply comes. Completions lack the visitor's
// text, and the record of turns may be turned off and has what visitors must not see. A message is stored as mail
// before it enters the transcript, so a crash never shows one that has no mail. No chat has a consumer, since
// there may be thousands: one subscription wakes all chats of a node.
//
// A visitor's id is a hash of her token's random value, which no node keeps, so a backup opens no chat. The
// signing keys are in the broker, because a key in the company file would need a secret on every node first. The
// day's counts are there too; in memory, the limits would grow with the fleet and start again at each restart. A
// signed-in user's sender includes the seat, since two sites may use the same ids. The script sends its token in a
// header, because browsers block the cookies of a third party's frame.
package webchat

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/mail/flags"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

const (
	storeTimeout = 10 * time.Second // covers the election of a stream's leader

	maxStreams        = 4096
	maxWaiting        = 100 // watches of work that waits; each costs more than the rest of its chat
	maxUploads        = 256 // their memory is bounded by maxBuffered
	maxAddressUploads = 2
)

// Deps is what a Server needs from its node.
type Deps struct {
	Store     *Store
	Files     *attach.Store
	Flags     *flags.Store // keeps the visitors' marks on replies
	Company   func() (company.Company, bool)
	Secret    func(ctx context.Context, name string) (string, error)
	Intake    MailIntake
	Parties   Parties
	Spent     func(allowance.Party) *allowance.Refusal // the share of the budget that a party has used up, if any
	Withdrawn func() bool                              // the node cannot apply the newest revision, so its settings may be outdated
	Proxies   []netip.Prefix
	Count     func(label string, status int)
	Log       *slog.Logger
	// Blocked, if not nil, reports whether a sender's mail is to be dropped.
	Blocked func(ctx context.Context, sender string) (bool, error)
	// Taken, if not nil, reports whether a person has a conversation.
	Taken func(ctx context.Context, seat, conversation string) (bool, error)
	// Escalate, if not nil, gives the conversation of a mail that is not sent to the role's person, unless one has it.
	// An error of package errcode means that nobody can be asked now; after any other, the visitor tries again.
	Escalate func(ctx context.Context, from events.Mail) error
}

// MailIntake is what a Server needs of *intake.Intake.
type MailIntake interface {
	Submit(context.Context, identity.Principal, events.Mail) (uint64, error)
	Watch(context.Context, identity.Principal, intake.Ref, func(preview.Event) error) (projections.Completion, error)
}

// Server answers below /chat/. The caller must call Run.
type Server struct {
	deps     Deps
	routes   *http.ServeMux
	hub      hub
	stopped  chan struct{}
	throttle throttle
	streams  slots
	uploads  slots
	buffers  buffers
	waiting  slots
	charging chan struct{} // the requests of a node take turns, or they would all conflict on the day's counter

	logging rate.Sometimes
	proxied sync.Once
}

// NewServer returns the handler of the web chats.
func NewServer(deps Deps) *Server {
	s := &Server{
		deps: deps, routes: http.NewServeMux(), stopped: make(chan struct{}), charging: make(chan struct{}, 1),
		streams: slots{total: maxStreams, each: maxStreams}, uploads: slots{total: maxUploads, each: maxAddressUploads},
		waiting: slots{total: maxWaiting, each: maxWaiting}, logging: rate.Sometimes{Interval: time.Second},
	}
	for pattern, serve := range map[string]func(*request) *refusal{
		"GET /chat/{seat}":           s.page,
		"GET /chat/{seat}/{$}":       (*request).redirect,
		"GET /chat/{seat}/widget.js": s.script,
		"OPTIONS /chat/{seat}/":      (*request).preflight,
		"GET /chat/{seat}/settings":  s.guarded(s.settings),
		"POST /chat/{seat}/visitor":  s.guarded(s.admit),
		"GET /chat/{seat}/events":    s.guarded(s.stream),
		"POST /chat/{seat}/events":   s.guarded(s.stream), // some tunnels hold back the answer to a GET until it ends
		"POST /chat/{seat}/messages": s.guarded(s.receive),
		"POST /chat/{seat}/person":   s.guarded(s.askForPerson),
		"POST /chat/{seat}/feedback": s.guarded(s.receiveFeedback),
	} {
		s.routes.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { s.serve(w, r, serve) })
	}
	return s
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.routes.ServeHTTP(w, r) }

// A request is one to a seat that has a web chat.
type request struct {
	*http.Request
	w       http.ResponseWriter
	company company.Company
	role    company.Role
	words   texts.Set // the role's, in the language that the request names
	address string
	status  int // of a request that was not refused
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request, serve func(*request) *refusal) {
	c, known := s.deps.Company()
	role, _ := c.Role(r.PathValue("seat"))
	req := &request{Request: r, w: w, company: c, role: role, status: http.StatusOK}
	if role.Web != nil { // else the language would tell that the seat exists
		req.words = role.Texts
	}
	req.words = req.words.In(r.URL.Query().Get("lang"))
	h := w.Header()
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
	// No request rests on a cookie. A page of another origin is refused, and may read why.
	h.Set("Access-Control-Allow-Origin", "*")
	label, refused := "(unknown)", refuse(http.StatusNotFound, texts.NoChat)
	if !known {
		refused = unavailable(errors.New("there is no company yet"))
	} else if role.Web != nil {
		label, refused = "chat:"+role.Handle, serve(req)
	}
	if refused == nil {
		s.deps.Count(label, req.status)
		return
	}
	s.deps.Count(label, refused.status)
	s.logging.Do(func() {
		s.deps.Log.Warn("hook_refused", "hook", label, "status", refused.status, "reason", refused.reason())
	})
	refused.write(req)
}

// guarded refuses pages of other sites, floods, and all while this node's settings may be outdated.
func (s *Server) guarded(serve func(*request) *refusal) func(*request) *refusal {
	return func(r *request) *refusal {
		s.warnOfProxy(r)
		r.address = clientAddress(r.RemoteAddr, r.Header.Values("X-Forwarded-For"), s.deps.Proxies)
		switch origin := r.Header.Get("Origin"); {
		case origin != "" && !r.role.Web.Allows(origin) && !r.sameOrigin():
			return misused(http.StatusForbidden, fmt.Sprintf("This chat is not enabled for %.200s. Add that to web.origins of the role.", origin))
		case !s.throttle.allow(r.address):
			return &refusal{status: http.StatusTooManyRequests, text: texts.TooFast, retry: true}
		case s.deps.Withdrawn():
			return unavailable(errors.New("this node cannot apply the newest revision"))
		}
		return serve(r)
	}
}

// sameOrigin reports whether the chat's own page asks. A proxy may have changed Host, so the browser's word counts too.
func (r *request) sameOrigin() bool {
	origin, err := url.Parse(r.Header.Get("Origin"))
	return r.Header.Get("Sec-Fetch-Site") == "same-origin" || err == nil && origin.Host == r.Host
}

// warnOfProxy logs once that all visitors count as the address of a proxy.
func (s *Server) warnOfProxy(r *request) {
	peer := parseAddress(r.RemoteAddr)
	listed := slices.ContainsFunc(s.deps.Proxies, func(p netip.Prefix) bool { return p.Contains(peer) })
	var do string
	switch forwards := r.Header.Get("X-Forwarded-For") != ""; {
	case listed && !forwards:
		do = "have that proxy send X-Forwarded-For"
	case !listed && forwards && (peer.IsLoopback() || peer.IsPrivate()):
		do = "if that is your proxy, add it to web.proxies"
	default:
		return
	}
	s.proxied.Do(func() {
		s.deps.Log.Warn("web_proxy_unknown", "addr", peer.String(), "do", do+"; until then all visitors share the limits of one address")
	})
}

// preflight lets every page ask, because the request itself is checked.
func (r *request) preflight() *refusal {
	h := r.w.Header()
	h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, Idempotency-Key")
	h.Set("Access-Control-Max-Age", "7200")
	r.status = http.StatusNoContent
	r.w.WriteHeader(r.status)
	return nil
}

func (r *request) token() string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// admit gives a visitor a pass. One that is still valid is renewed, and keeps its conversation.
func (s *Server) admit(r *request) *refusal {
	if r.role.Web.RequireSignIn {
		return unknownVisitor(errors.New("the chat requires signing in"))
	}
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	p, refused := s.verifyPass(ctx, r)
	if refused != nil && refused.status != http.StatusUnauthorized {
		return refused // the pass may be good, and a new one would lose the conversation
	}
	if p.day = dayOf(time.Now()); refused != nil {
		p.nonce = rand.Text()
	}
	key, err := s.deps.Store.key(ctx, p.day, true)
	if err != nil {
		return unavailable(err)
	}
	return r.respond(http.StatusOK, map[string]string{"token": p.sign(r.role.Handle, key)})
}

func (s *Server) verifyPass(ctx context.Context, r *request) (pass, *refusal) {
	p, ok := parsePass(r.token(), time.Now())
	if !ok {
		return pass{}, unknownVisitor(errors.New("the visitor's token is missing, malformed or expired"))
	}
	switch key, err := s.deps.Store.key(ctx, p.day, false); {
	case err != nil && !errors.Is(err, events.ErrNotFound):
		return pass{}, unavailable(err)
	case err != nil || !hmac.Equal([]byte(r.token()), []byte(p.sign(r.role.Handle, key))):
		return pass{}, unknownVisitor(errors.New("the visitor's token is not one of this chat"))
	}
	return p, nil
}

// authenticate returns whose conversation a request is about. Nothing but the token names one.
func (s *Server) authenticate(r *request) (caller, *refusal) {
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	web, anonymous := r.role.Web, strings.HasPrefix(r.token(), passPrefix) || r.token() == ""
	switch {
	case anonymous && web.RequireSignIn:
		return caller{}, unknownVisitor(errors.New("the chat requires signing in"))
	case anonymous:
		p, refused := s.verifyPass(ctx, r)
		return caller{Visitor: p.visitor(r.role.Handle)}, refused
	case web.Secret == "":
		return caller{}, unknownVisitor(errors.New("the role has no web.secret to verify a site's token with"))
	}
	secret, err := s.deps.Secret(ctx, web.Secret)
	if err != nil {
		return caller{}, unavailable(err)
	}
	switch c, err := verifyUser(r.role.Handle, r.token(), secret); {
	case errors.Is(err, errShortSecret):
		return caller{}, unavailable(err)
	case err != nil:
		return caller{}, unknownVisitor(fmt.Errorf("the site's token: %.200s", err.Error()))
	default:
		return c, nil
	}
}
