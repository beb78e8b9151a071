package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/metrics"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

const rentalCompany = `company: {name: Velo, url: "https://velo.example", notices_from: support, alerts: [ada]}
providers:
  main: {api: openai-chat, url: "OUTSIDE/model/v1"}
callbacks:
  desk: {url: "OUTSIDE/callback", secret: desk}
servers:
  bank: {url: "OUTSIDE/mcp"}
  velo:
    url: "OUTSIDE/rest"
    headers: {Authorization: "Bearer ${secret:velo}"}
    operations:
      booking: {method: GET, path: /booking, description: Looks up a booking.}
      waive: {method: POST, path: /waive, description: Waives a fee.}
roles:
  - {handle: ada, kind: human, email: ada@velo.example}
  - {handle: maren, kind: human, email: maren@velo.example}
  - {handle: other, runner: {echo: {}}}
  - handle: support
    runner: {model: {prompt: Help., provider: main, name: big}}
    memory: {scope: conversation}
    learning: {by: none}
    servers: [velo, bank]
    secrets: {velo: velo-token}
    approve: [velo__waive]
    supervisor: maren
    escalate_to: ada
    email_account: {address: help@velo.example, imap: "imap://localhost", smtp: "smtp://localhost", password: mailbox, allow: []}
`

// rental is a fleet in a bubble, and the services that its seat depends on.
type rental struct {
	*seattest.Fleet
	t       *testing.T
	doc     string
	secrets string
	mail    *emailtest.Provider
	service servicetest.Server // for a role that a test gives a service
	read    int                // of the messages that were sent

	statuses            sync.Map // with which services answer, by the first element of their path
	imapDown, diskIsBad atomic.Bool
	tokens              atomic.Int64 // that were issued for the mailbox

	backupStore string // of the nodes that start from now on

	node *nodetest.Node
	api  *pipeListener
}

// rentalModel calls the tool that the newest message names, and then answers.
func rentalModel(r modeltest.Request) modeltest.Answer {
	last, _ := json.Marshal(r.Last())
	wanted := regexp.MustCompile(`please-(\w+)`).FindAllStringSubmatch(string(last), -1)
	if wanted == nil || r.Last().Role != "user" || strings.Contains(string(last), "job_finished") {
		return modeltest.Answer{Text: "Sorry."}
	}

	call := modeltest.Call{Name: wanted[len(wanted)-1][1]}
	if call.Name == "escalate" {
		call.Args = `{"reason":"She asks for it."}`
	}

	return modeltest.Answer{Calls: []modeltest.Call{call}}
}

// inRental runs a test in a bubble, and must not run beside other tests. Closing any httptest server cancels the dials of
// http.DefaultTransport, and the process dies if one of them belongs to another test's bubble.
func inRental(t *testing.T, test func(*rental)) {
	t.Helper()

	r := &rental{secrets: t.TempDir()}
	services := map[string]http.Handler{"model": modeltest.New(llm.API("openai-chat"), rentalModel), "mcp": mcptest.New(t, nil)}
	services["token"] = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token": "%s%d", "expires_in": 3600}`, emailtest.TokenPrefix, r.tokens.Add(1))
	})
	outside := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Connection", "close") // an idle socket would stop the bubble's time
		name := strings.Split(req.URL.Path, "/")[1]
		if status, broken := r.statuses.Load(name); broken {
			http.Error(w, "private words", status.(int))
		} else if service := services[name]; service != nil {
			http.StripPrefix("/"+name, service).ServeHTTP(w, req)
		}
	}))
	t.Cleanup(outside.Close)
	r.doc = strings.ReplaceAll(rentalCompany, "OUTSIDE", outside.URL)

	synctest.Test(t, func(t *testing.T) {
		r.t = t
		r.Fleet = seattest.New(t, 45*time.Second)
		r.mail = emailtest.New(t, "help@velo.example")
		r.setSecret("mailbox", emailtest.Password)
		r.setSecret("velo-token", "a-token-of-the-api")
		r.setSecret("desk", "whsec_"+strings.Repeat("A", 32))

		r.start("a")
		test(r)
	})
}

func (r *rental) setSecret(name, value string) {
	if err := os.WriteFile(filepath.Join(r.secrets, name), []byte(value), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

func rentalToken(name string) string { return strings.Repeat(name, 12) }

// start starts a node, which gets all further requests, and waits until it has the seats.
func (r *rental) start(id string) {
	var lines []string
	for name, rights := range map[string]string{"root": "admin", "maren": "decide", "ada": "decide", "reader": "read", "limited": "operate seats=other"} {
		lines = append(lines, name+":"+rentalToken(name)+" "+rights)
	}
	tokens, err := graph.ParseTokens("tokens", strings.Join(lines, "\n"))
	if err != nil {
		r.t.Fatal(err)
	}

	r.api = &pipeListener{calls: make(chan net.Conn), closed: make(chan struct{})}
	r.node = nodetest.Start(r.t.Context(), r.Fleet, id, func(n *nodetest.Node, g *node.Given) {
		g.Company = &roster.Document{Name: "company.yaml", Text: []byte(r.doc)}
		g.API = &node.API{Listener: r.api, Log: n.Conn, Tokens: func() *graph.Tokens { return tokens }}
		g.Metrics = metrics.New("")
		g.Secrets.Dir = r.secrets
		g.SeatsDir = r.t.TempDir()
		g.StoreStopped = r.diskIsBad.Load
		g.EmailDial = r.dialMail
		g.ServiceDial = r.service.Dial
		g.Config.Backup.Store = r.backupStore
	})

	node := r.node
	r.t.Cleanup(func() {
		err := node.Stop()
		if r.t.Failed() {
			r.t.Log(err, node.Log)
		}
	})
	r.Until(func() bool { return len(node.Held()) == 2 })
}

func (r *rental) dialMail(ctx context.Context, network, addr string) (net.Conn, error) {
	if r.imapDown.Load() && strings.HasSuffix(addr, ":143") {
		return nil, net.ErrClosed
	}

	return r.mail.Dial(ctx, network, addr)
}

func (r *rental) client(name string) *client.Client {
	cl := fleettest.Client(r.t, "http://127.0.0.1:8420")
	cl.Dial = r.api.dial
	cl.Token = rentalToken(name)

	return cl
}

// match fails unless a text has a pattern, and returns the last group.
func (r *rental) match(what, text, pattern string) string {
	r.t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		r.t.Fatalf("%s: got %s, want %s", what, text, pattern)
	}

	return found[len(found)-1]
}

// ask matches the answer to a query, or its error.
func (r *rental) ask(name, query, pattern string) string {
	r.t.Helper()
	got, err := client.Ask[json.RawMessage](r.t.Context(), r.client(name), query, nil)
	if err != nil {
		got = []byte("error: " + err.Error())
	}

	return r.match(name+" asks "+query, string(got), pattern)
}

func (r *rental) apply(doc string) {
	r.t.Helper()
	r.ask("root", fmt.Sprintf(`mutation { applyCompany(document: %q, reason: "a test") { problems { message } } }`, doc), `"problems":\[\]`)
	r.Advance(r.TTL)
}

// write has a customer ask for a call.
func (r *rental) write(customer, tool string) {
	r.t.Helper()
	r.ask("root", fmt.Sprintf(`mutation { sendMessage(handle: "support", type: "task_assigned", conversation: %q, replyTo: "callback:desk", data: {text: "please-%s"}) { id } }`, customer, tool), `"id"`)
	r.Advance(time.Second)
}

// sent returns the messages to the staff since the last call, each on a line.
func (r *rental) sent() string {
	var lines []string
	for _, m := range r.mail.Sent()[r.read:] {
		lines = append(lines, m.To[0]+" "+strings.Join(strings.Fields(email.ParseContent(email.Heading{}, m.Raw).Text), " "))
	}
	r.read += len(lines)

	return strings.Join(lines, "\n")
}

// fleet returns what `tenure fleet` prints.
func (r *rental) fleet() string {
	var text strings.Builder
	f, err := askFleet(r.t.Context(), r.client("reader"))
	if err == nil {
		err = output{w: &text}.fleet(f, time.Now())
	}
	if err != nil {
		r.t.Fatal(err)
	}

	return text.String()
}

// metric returns the series of tenure_alarms.
func (r *rental) metric() string {
	_, page, err := r.client("reader").Get(r.t.Context(), "/metrics")
	if err != nil {
		r.t.Fatal(err)
	}

	return strings.Join(regexp.MustCompile(`(?m)^tenure_alarms.*`).FindAllString(string(page), -1), "\n")
}

// pipeListener takes connections without a socket.
type pipeListener struct {
	calls  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8420} }

func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.calls:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) dial(context.Context, string, string) (net.Conn, error) {
	here, there := net.Pipe()
	select {
	case l.calls <- there:
		return here, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}
