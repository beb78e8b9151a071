package webchat_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"mime/multipart"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/mail/flags"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/parties"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

const (
	siteSecret = "0123456789abcdef0123456789abcdef"
	oldSecret  = "the secret before, which is as long"
	rigCompany = `company: {name: Acme}
roles:
  - {handle: support, runner: {echo: {}}, memory: {scope: sender}, budget: {turns: {day: 9}}, web: {origins: [https://shop.example], secret: site, %s}}
  - {handle: sales, title: "</title><script>", runner: {echo: {}}, memory: {scope: sender}, budget: {turns: {day: 9}}, web: {secret: site}}
  - {handle: weak, runner: {echo: {}}, memory: {scope: sender}, budget: {turns: {day: 9}}, web: {secret: short, require_sign_in: true}}
  - {handle: books, runner: {echo: {}}}
`
)

// rig is a fleet's broker, and an intake whose work the test plays.
type rig struct {
	t       *testing.T
	broker  *broker.Memory
	company company.Company
	running sync.WaitGroup
	log     slog.Handler
	deaf    bool  // nodes that boot get no wake-ups
	room    int64 // of the store for files

	spent    map[allowance.Kind]*allowance.Refusal
	taken    bool
	blocked  func(context.Context, string) (bool, error)
	escalate func(context.Context, events.Mail) error

	mu      sync.Mutex
	mail    []events.Mail
	watches map[string]chan any // by mail id; takes previews, and then a completion
	ledger  sync.Map            // completions by mail id
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newRig must be called in a bubble. web has more keys of support's chat.
func newRig(t *testing.T, web string) *rig {
	r := &rig{t: t, broker: must(broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: 15 * time.Second})), watches: map[string]chan any{}, room: 1 << 30}
	r.log = slog.DiscardHandler
	r.company = must(company.Parse("company.yaml", fmt.Appendf(nil, rigCompany, web)))
	t.Cleanup(func() { r.running.Wait(); r.broker.Close() })
	return r
}

func withRig(t *testing.T, web string, test func(*rig)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(newRig(t, web)) })
}

func (r *rig) stored() []events.Mail {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.mail)
}

func (r *rig) store(_ context.Context, m events.Mail) (uint64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.mail = append(r.mail, m)
	return uint64(len(r.mail)), nil
}

func (r *rig) work(mailID string) chan any {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.watches[mailID] == nil {
		r.watches[mailID] = make(chan any)
	}
	return r.watches[mailID]
}

// A node serves the chats on a hooks listener of pipes.
type node struct {
	rig   *rig
	conn  *broker.Memory
	chats *webchat.Store
	flags *flags.Store
	store func(context.Context, events.Mail) (uint64, error)
	calls chan net.Conn
	ctx   context.Context
	stop  context.CancelFunc
}

func (r *rig) boot() *node { return r.bootWith(r.t.Context(), r.store) }

func (r *rig) bootWith(ctx context.Context, store func(context.Context, events.Mail) (uint64, error)) *node {
	n := &node{rig: r, conn: r.broker.Peer(), store: store, calls: make(chan net.Conn)}
	n.ctx, n.stop = context.WithCancel(ctx)
	n.chats = &webchat.Store{Broker: n.conn}
	n.flags = &flags.Store{Broker: n.conn}
	if r.deaf {
		n.chats.Broker = deafStore{n.conn}
	}
	log, current := slog.New(r.log), func() (company.Company, bool) { return r.company, true }
	server := webchat.NewServer(webchat.Deps{
		Store: n.chats, Intake: n, Company: current, Log: log, Count: func(string, int) {}, Withdrawn: func() bool { return false },
		Parties: parties.New(n.conn, nil, log), Spent: func(p allowance.Party) *allowance.Refusal { return r.spent[p.Kind] },
		Taken: func(context.Context, string, string) (bool, error) { return r.taken, nil }, Escalate: r.escalate, Blocked: r.blocked,
		Flags: n.flags, Proxies: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")},
		Secret: func(_ context.Context, name string) (string, error) {
			return map[string]string{"site": siteSecret + "\n" + oldSecret + "\n", "short": "hunter2"}[name], nil
		},
		Files: &attach.Store{
			Blobs: &blob.Store{Broker: n.conn, Limit: func() int64 { return r.room }},
		},
	})
	hooks := hook.NewReceiver(hook.Deps{Company: current, Pages: map[string]http.Handler{"chat": server}, Ready: func() bool { return true }, Log: log})
	r.running.Go(func() { server.Run(n.ctx) })
	r.running.Go(func() { hooks.Serve(n.ctx, n); n.conn.Close() })
	synctest.Wait()
	return n
}

type deafStore struct{ broker.Store }

func (deafStore) Subscribe(context.Context, string, func(events.Wake)) (func(), error) {
	return func() {}, nil
}

func (n *node) Submit(ctx context.Context, who identity.Principal, m events.Mail) (uint64, error) {
	if err := intake.Validate(m); err != nil || !who.MaySend(m.Handle, m.ID) {
		n.rig.t.Errorf("intake would refuse %+v: %v", m, err)
	}
	return n.store(ctx, m)
}

// Watch keeps a completion, as the ledger does: a chat may drop the watch that got it, and begin another.
func (n *node) Watch(ctx context.Context, _ identity.Principal, ref intake.Ref, show func(preview.Event) error) (projections.Completion, error) {
	if c, ok := n.rig.ledger.Load(ref.ID); ok {
		return c.(projections.Completion), nil
	}
	for work := n.rig.work(ref.ID); ; {
		select {
		case <-ctx.Done():
			return projections.Completion{}, ctx.Err()
		case next := <-work:
			if c, ok := next.(projections.Completion); ok {
				n.rig.ledger.Store(ref.ID, c)
				return c, nil
			}
			show(next.(preview.Event))
		}
	}
}

func (n *node) Accept() (net.Conn, error) {
	select {
	case conn := <-n.calls:
		return conn, nil
	case <-n.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (n *node) Close() error   { return nil }
func (n *node) Addr() net.Addr { return &net.TCPAddr{} }

// post adds a post of the seat that follows from a mail.
func (n *node) post(m events.Mail, kind, text string) {
	p := channel.Post{Seat: m.Handle, Kind: kind, ID: m.ID, To: m.Baggage.ReplyTo, Text: text}
	must(webchat.Channel{Store: n.chats}.Send(n.ctx, p))
}

type conn struct {
	net.Conn
	from string
}

func (c conn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.from), Port: 1} }

// A browser is a visitor's.
type browser struct {
	node              *node
	seat, from, token string
}

// visit returns an anonymous visitor of support.
func (n *node) visit(from string) browser {
	b := browser{node: n, seat: "support", from: from}
	b.token = b.renew()
	return b
}

func (b browser) renew() string {
	var pass struct{ Token string }
	json.Unmarshal([]byte(strings.TrimPrefix(b.call("POST /visitor", nil), "200 ")), &pass)
	return pass.Token
}

func (b browser) on(n *node) browser { b.node = n; return b }

func signed(secret string, claims jwt.MapClaims) string {
	return must(jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(secret)))
}

// user returns a visitor whom the site has signed in.
func (n *node) user(seat, from string, id any) browser {
	return browser{n, seat, from, signed(siteSecret, jwt.MapClaims{"sub": id, "exp": time.Now().Add(100 * 24 * time.Hour).Unix()})}
}

// do makes a request below the seat's path. headers are pairs.
func (b browser) do(line string, body []byte, headers ...string) (*http.Response, error) {
	method, path, _ := strings.Cut(line, " ")
	req := must(http.NewRequestWithContext(b.node.rig.t.Context(), method, "http://chat.example/chat/"+b.seat+path, bytes.NewReader(body)))
	req.Header.Set("Authorization", "Bearer "+b.token)
	for pair := range slices.Chunk(headers, 2) {
		req.Header.Set(pair[0], pair[1])
	}
	return (&http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
		here, there := net.Pipe()
		select {
		case b.node.calls <- conn{there, b.from}:
			return patientConn{here}, nil
		case <-b.node.ctx.Done():
			return nil, net.ErrClosed
		}
	}}).RoundTrip(req)
}

// A patientConn drops what it writes after the server has hung up, as a socket's buffer does. Otherwise the failed write
// would race with the server's answer.
type patientConn struct{ net.Conn }

func (c patientConn) Write(p []byte) (int, error) {
	_, _ = c.Conn.Write(p) // a read reports the end
	return len(p), nil
}

// call returns the status and the body as one text.
func (b browser) call(line string, body []byte, headers ...string) string {
	resp, err := b.do(line, body, headers...)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return fmt.Sprint(resp.StatusCode, " ", string(text))
}

func (b browser) say(id, text string, headers ...string) string {
	return b.call("POST /messages", hook.Marshal(map[string]string{"text": text}), append(headers, "Idempotency-Key", id)...)
}

const formType = "multipart/form-data; boundary=the-boundary"

// formOf returns a form with files, given as pairs of name and content.
func formOf(text string, files ...string) []byte {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	form.SetBoundary("the-boundary")
	form.WriteField("text", text)
	for pair := range slices.Chunk(files, 2) {
		io.WriteString(must(form.CreateFormFile("file", pair[0])), pair[1])
	}
	form.Close()
	return body.Bytes()
}

func (b browser) sendForm(id string, form []byte) string {
	return b.call("POST /messages", form, "Idempotency-Key", id, "Content-Type", formType)
}

func (b browser) upload(id, text string, files ...string) string {
	return b.sendForm(id, formOf(text, files...))
}

// A tab collects the events of a stream, without pings.
type tab struct {
	io.Closer
	status int
	mu     sync.Mutex
	events []string
}

func (b browser) open() *tab { return b.openAt("POST /events") }

func (b browser) openAt(line string) *tab {
	resp := must(b.do(line, nil))
	t := &tab{Closer: resp.Body, status: resp.StatusCode}
	b.node.rig.running.Go(func() {
		defer resp.Body.Close()
		defer t.add("end")
		lines, name := bufio.NewScanner(resp.Body), ""
		for lines.Buffer(nil, 1<<20); lines.Scan(); {
			switch key, value, _ := strings.Cut(lines.Text(), ": "); {
			case key == "event":
				name = value
			case key == "data" && name == "message":
				var e webchat.Entry
				json.Unmarshal([]byte(value), &e)
				t.add(strings.TrimSpace(e.From+" "+e.By) + ": " + e.Text)
			case key == "data" && name != "ping":
				t.add(strings.TrimSuffix(name+" "+value, " {}"))
			}
		}
	})
	return t
}

func (t *tab) add(event string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.events = append(t.events, event)
}

// news returns the events since the last call.
func (t *tab) news() (events []string) {
	synctest.Wait()
	t.mu.Lock()
	defer t.mu.Unlock()
	events, t.events = t.events, nil
	return events
}

// transcript returns what a reload shows.
func (b browser) transcript() []string {
	t := b.open()
	defer t.Close()
	news := t.news()
	return news[:max(0, slices.Index(news, "ready"))]
}

func (r *rig) expect(got, prefix string, parts ...string) {
	r.t.Helper()
	if !strings.HasPrefix(got, prefix) || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(got, part) }) {
		r.t.Errorf("got %.300q, want %s with %q", got, prefix, parts)
	}
}

func (r *rig) same(got []string, want ...string) {
	r.t.Helper()
	if !slices.Equal(got, want) {
		r.t.Errorf("got %.200q, want %.200q", got, want)
	}
}

// advance lets the bubble's time pass.
func (*rig) advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}
