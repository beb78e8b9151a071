package graph

import (
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/99designs/gqlgen/graphql/executor"
	"github.com/vektah/gqlparser/v2/ast"

	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker/spool"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// api is the handler's state.
type api struct {
	deps     *Deps
	code     coder
	exec     *executor.Executor
	resolver *resolver

	running *gate // operations
	costly  *gate // those that take long to work out
	uploads *gate // mail with files
	codes   codes

	exports     *quota
	followers   *quota // of /events and /transcript
	sockets     *quota // clients with subscriptions
	anonymous   *quota // sockets that have not shown a token yet
	subscribers *quota

	unread  *quota // bytes of large answers that are being sent
	asked   *quota // bytes of the requests under way
	decoded *quota // bytes that their variables take

	spoolRoom func(dir string) (int64, error) // bytes of its disk that an export may take
}

// New returns the whole API as one handler. Serve it with Serve, which ends
// requests that wait when the node stops.
func New(deps Deps) http.Handler { return newAPI(deps).routes() }

func newAPI(deps Deps) *api {
	code := coder{deps.Log}
	a := &api{
		deps: deps.clocked(), code: code,
		running: newGate(maxRunning), costly: newGate(maxCostly), uploads: newGate(maxTransfers),
		exports: newQuota("exports", maxExports), followers: newQuota("followers", maxFollowers), sockets: newQuota("clients with subscriptions", maxSockets), subscribers: newQuota("subscriptions", maxSubscribers),
		unread: newQuota("bytes of unread answers", maxUnread), asked: newQuota("bytes of requests under way", maxAsked),
		decoded:   newQuota("bytes of decoded variables", maxDecoded),
		spoolRoom: spool.Room, anonymous: newQuota("sockets without a token", maxAnonymous),
	}
	a.resolver = &resolver{
		deps: a.deps, intake: Intake(deps), code: code, documents: &documents{busy: newGate(1)}, shown: newShownEvents(),
		waiters: newQuota("callers that wait for a completion", maxWaiters), operators: newQuota("operations under way", maxOperations),
		subscribers: a.subscribers, costly: a.costly, unread: a.unread, readers: newGate(maxReaders), lookers: newGate(maxLooks),
	}
	a.exec = executor.New(generated.NewExecutableSchema(generated.Config{
		Schema:     schema(),
		Resolvers:  a.resolver,
		Complexity: costs(),
	}))
	a.exec.SetErrorPresenter(code.present)
	a.exec.SetRecoverFunc(code.recovered)
	a.exec.SetParserTokenLimit(maxTokens)
	a.exec.SetQueryCache(&queries{})
	a.exec.Use(&limits{})
	a.exec.AroundRootFields(whileAdmitted)
	a.exec.AroundFields(code.resolved)
	a.exec.AroundFields(a.resolver.withinRights)
	return a
}

// schema returns the schema without @defer, which gqlgen would accept. This API sends no answer in parts, so
// deferred fields would stay null.
func schema() *ast.Schema {
	s := *generated.NewExecutableSchema(generated.Config{}).Schema()
	s.Directives = maps.Clone(s.Directives)
	delete(s.Directives, "defer")
	return &s
}

func (a *api) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/graphql", a.only(a.authenticate(withLevel(a.graphql)), http.MethodPost))
	mux.HandleFunc("GET /graphql", a.socket)
	mux.HandleFunc("POST /session/code", a.authenticate(a.mintCode))
	mux.HandleFunc("POST /session", a.signIn)
	mux.HandleFunc("DELETE /session", a.signOut)
	mux.HandleFunc("/sign-in", a.only(a.signInWithProvider, http.MethodGet, http.MethodPost, http.MethodPut))
	mux.HandleFunc("/seats/{handle}/mail", a.only(a.authenticate(a.postMail), http.MethodPost))
	mux.HandleFunc("/seats/{handle}/completions/{id...}", a.only(a.authenticate(a.getCompletion), http.MethodGet))
	mux.HandleFunc("/seats/{handle}/attachments/{digest}", a.only(a.authenticate(a.attachmentRoute()), http.MethodGet))
	mux.HandleFunc("/query/fleet", a.only(a.authorize(a.queryFleet), http.MethodGet))
	mux.HandleFunc("/events", a.only(a.authorize(a.events), http.MethodGet))
	mux.HandleFunc("/backup", a.only(a.authorize(a.backup), http.MethodPost))
	mux.HandleFunc("/senders/export", a.only(a.authorize(a.exportSender), http.MethodPost))
	mux.HandleFunc("/transcript", a.only(a.authenticate(a.transcript), http.MethodGet))
	mux.HandleFunc("/v1/", a.chatRoute())
	mux.HandleFunc("/mcp", a.authenticate(a.mcpRoute()))
	// Supervisors and load balancers have no token. These two tell them what they
	// need, and say what runs here only to callers with a token.
	mux.HandleFunc("/health", a.only(a.health, http.MethodGet, http.MethodHead))
	mux.HandleFunc("/ready", a.only(a.ready, http.MethodGet, http.MethodHead))
	mux.HandleFunc("GET /company.schema.json", a.companySchema)
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		a.refuse(w, http.StatusNotFound, &model.Error{
			Code: model.NotFound, Message: "no such path; there are /graphql, /seats/HANDLE/mail, /seats/HANDLE/completions/ID, /query/fleet, /events, /backup, /senders/export, /transcript, /v1/models, /v1/chat/completions, /mcp, /metrics, /health and /ready",
		})
	})
	return draining(a.guard(a.recovering(a.withFiles(mux))))
}

func (a *api) only(next http.HandlerFunc, methods ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !slices.Contains(methods, r.Method) {
			w.Header().Set("Allow", strings.Join(methods, ", "))
			named := slices.DeleteFunc(slices.Clone(methods), func(m string) bool { return m == http.MethodHead })
			a.refuse(w, http.StatusMethodNotAllowed, &model.Error{
				Code: model.BadRequest, Message: r.URL.Path + " takes " + strings.Join(named, " and ") + " only",
			})
			return
		}
		next(w, r)
	}
}

// recovering answers after a panic of our own code.
func (a *api) recovering(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer a.rescue(w, r)
		next.ServeHTTP(w, r)
	})
}

// rescue is deferred. What net/http aborts by a panic goes on being aborted.
func (a *api) rescue(w http.ResponseWriter, r *http.Request) {
	switch panicked := recover(); panicked {
	case nil:
	case http.ErrAbortHandler:
		panic(panicked)
	default:
		a.fail(w, r, a.code.recovered(r.Context(), panicked))
	}
}

// fail answers err outside of GraphQL.
func (a *api) fail(w http.ResponseWriter, r *http.Request, err error) {
	e := a.code.code(r.Context(), err, r.URL.Path)
	var status int
	switch e.Code {
	case model.BadRequest, model.TooComplex, model.Refused:
		status = http.StatusBadRequest
		if e.More["refusal"] == refusedIDInUse {
			status = http.StatusConflict
		}
	case model.Unauthenticated:
		w.Header().Set("WWW-Authenticate", `Bearer realm="tenure"`)
		status = http.StatusUnauthorized
	case model.Forbidden:
		status = http.StatusForbidden
	case model.BeforeHistory:
		status = http.StatusGone
	case model.Unavailable:
		status = http.StatusServiceUnavailable
	default:
		status = http.StatusInternalServerError
	}
	a.refuse(w, status, e)
}

// refuse answers in the form that GraphQL errors have, so that callers need one
// reader for all of them.
func (a *api) refuse(w http.ResponseWriter, status int, e *model.Error) {
	a.answer(w, status, "application/json", errorBody(e))
}

func errorBody(e *model.Error) any {
	type shown struct {
		Message    string         `json:"message"`
		Extensions map[string]any `json:"extensions"`
	}
	return map[string]any{"errors": []shown{{e.Message, e.Extensions()}}}
}

func (a *api) answer(w http.ResponseWriter, status int, mediaType string, body any) {
	a.send(w, status, mediaType, encoded(body))
}

func encoded(body any) []byte {
	line, err := plainjson.Line(body)
	if err != nil {
		panic(err) // the bodies are ours
	}
	return line
}

// sendLarge sends what may be large. Callers who do not read their answers cost memory, so there is a bound to what is
// kept for all of them.
func (a *api) sendLarge(w http.ResponseWriter, r *http.Request, status int, mediaType string, body []byte) {
	if len(body) > small {
		leave, err := a.unread.take(r.Context(), len(body))
		if err != nil {
			a.fail(w, r, err)
			return
		}
		defer leave()
	}
	a.send(w, status, mediaType, body)
}

// send gives the caller writeTimeout to take the answer.
func (a *api) send(w http.ResponseWriter, status int, mediaType string, body []byte) {
	w.Header().Set("Content-Type", mediaType+"; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(len(body))) // so that the answer is whole while the request is drained
	// A writer that has no deadline is a test's; a caller who has left does not
	// want the answer.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

// accepts says whether the caller named that media type.
func accepts(r *http.Request, mediaType string) bool {
	return strings.Contains(strings.Join(r.Header.Values("Accept"), ","), mediaType)
}
