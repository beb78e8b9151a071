package recorder_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/metrics"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

var nodeIDs = []string{"node-1", "node-2", "node-3"}

// tokenOf returns the token of ops, an admin, or of ada, who decides.
func tokenOf(name string) string { return name + "-has-this-token-only-in-the-recorder" }

// fleet is the shop's nodes, and what an operator does with them.
type fleet struct {
	*seattest.Fleet
	*outside
	t          *testing.T
	nodes      map[string]*member // those that run
	booted     []*member
	embeddings *llm.Embeddings // of nodes that start from now on
	archive    archiver.Target // likewise
	evidence   objectstest.Memory
	listen     string // stream.listen; with one, the nodes have pulses
}

type member struct {
	*nodetest.Node
	api, hooks *listener
	tools      *tools
}

func (f *fleet) start(ids ...string) {
	tokens, err := graph.ParseTokens("tokens", "ops:"+tokenOf("ops")+" admin\nada:"+tokenOf("ada")+" decide")
	f.must(err)
	for _, id := range ids {
		n := &member{api: newListener(), hooks: newListener(), tools: &tools{}}
		n.Node = nodetest.Start(f.t.Context(), f.Fleet, id, func(twin *nodetest.Node, g *node.Given) {
			g.Config.Node.Roles, g.Config.Slack.URL, g.Prune = nodeconfig.Roles, slacktest.URL, 10*time.Second
			g.Config.Mailbox.Tick, g.Config.Mailbox.ResumeAfter = 20*time.Second, 30*time.Second
			g.API = &node.API{Listener: n.api, Log: twin.Conn, Tokens: func() *graph.Tokens { return tokens }}
			g.Hooks, g.Parts, g.Secrets.Dir, g.Sandboxes = n.hooks, []component.Part{n.tools}, f.secrets, &f.sandboxes
			g.Chat, g.Embeddings, g.SlackTransport, g.EmailDial = f.model.Chat("scripted"), f.embeddings, f.slack, f.provider.Dial
			g.SandboxMachine = &f.sandboxes // from which holders read the steps of launches
			g.Archive = f.archive
			g.Config.Stream.Listen = f.listen
			g.WitnessDigest = events.WitnessDigest(secretOf(twin))
			g.Metrics = metrics.New("")
			g.Integrate = func(context.Context, string, uint64, uint64) ([]events.PassFinding, error) { return nil, nil }
		})
		f.nodes[id], f.booted = n, append(f.booted, n)
		f.until(id+" is up", func() bool { return n.Up() != nil })
	}
	f.Advance(time.Second)
}

func (f *fleet) kill(n *member) {
	n.Kill()
	delete(f.nodes, n.ID)
}

// secretOf returns the secret of a process's witness.
func secretOf(n *nodetest.Node) string { return "the-secret-of-" + string(n.Self) }

func (f *fleet) stopAll() {
	var stopping sync.WaitGroup
	for _, n := range f.booted {
		stopping.Go(func() { _ = n.Stop() }) // a killed node ends with an error
	}
	stopping.Wait()
	clear(f.nodes)
}

func (f *fleet) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// until lets time pass until ok holds.
func (f *fleet) until(what string, ok func() bool) {
	f.t.Helper()
	began := time.Now()
	err := poll.For(f.t.Context(), 5*time.Minute, 100*time.Millisecond, func() error {
		synctest.Wait()
		if !ok() {
			return errors.New("it has not happened that " + what)
		}
		return nil
	})
	if err == nil {
		return
	}
	for _, n := range f.booted {
		for _, r := range n.Log.All("") {
			if r.Level > 0 && began.Sub(r.At) < 10*time.Second && r.At.Sub(began) < time.Minute && f.nodes[n.ID] == n {
				f.t.Log(r.At.UTC().Format(time.TimeOnly), n.Self, r.Name, r.Attrs)
			}
		}
	}
	for _, r := range f.History(events.StreamFleet) {
		if began.Sub(r.At) < 10*time.Second && r.At.Sub(began) < time.Minute && !strings.Contains(r.Subject, ".lease.worker.") {
			f.t.Log(r.At.UTC().Format(time.TimeOnly), r.Meta.Source, events.Name(r.Event), r.Subject)
		}
	}
	f.t.Fatalf("from %s on, %v", began.UTC().Format(time.TimeOnly), err)
}

// expect returns a function that waits for the next event of that name whose subject has the words.
func (f *fleet) expect(name, words string) (await func() events.Recorded) {
	stream := f.Conn.Stream(events.StreamOf(name))
	info, err := stream.Info(f.t.Context())
	f.must(err)
	return func() (found events.Recorded) {
		f.t.Helper()
		f.until(name+" of "+words+" is stored", func() bool {
			for now, _ := stream.Info(f.t.Context()); info.Last < now.Last; {
				info.Last++
				if m, _ := stream.Get(f.t.Context(), info.Last); m.Header.Get(events.HeaderType) == name && strings.Contains(m.Subject, words) {
					found, _ = events.Decode(f.Subjects, m)
					return true
				}
			}
			return false
		})
		return found
	}
}

// holder waits until a node runs the seat.
func (f *fleet) holder(seat string) (holder *member) {
	f.t.Helper()
	f.until(seat+" is held", func() bool {
		for _, n := range f.nodes {
			if slices.Contains(n.Held(), seat) {
				holder = n
			}
		}
		return holder != nil
	})
	return holder
}

// other returns the first node that runs and is not n.
func (f *fleet) other(n *member) *member {
	return f.nodes[nodeIDs[slices.IndexFunc(nodeIDs, func(id string) bool { return f.nodes[id] != nil && f.nodes[id] != n })]]
}

func (n *member) call(as, line, body string) ([]byte, error) {
	return n.api.request(line, body, http.Header{"Authorization": {"Bearer " + tokenOf(as)}, "Content-Type": {"application/json"}})
}

func (n *member) ask(as, query string) ([]byte, error) {
	body, _ := json.Marshal(map[string]string{"query": query})
	return n.call(as, "POST /graphql", string(body))
}

// mutate has a node carry out a mutation, which must be accepted.
func (f *fleet) mutate(n *member, as, mutation string) {
	f.t.Helper()
	selection := "__typename"
	if strings.Contains(mutation, "reason:") {
		selection += " ... on Refused {message}"
	}
	answer, err := n.ask(as, "mutation {"+mutation+" {"+selection+"}}")
	if err != nil || bytes.Contains(answer, []byte(`"errors"`)) || bytes.Contains(answer, []byte(`"Ref`)) {
		f.t.Fatalf("%.200s: %s %v", mutation, answer, err)
	}
}

// do has ops ask any node for a mutation.
func (f *fleet) do(format string, args ...any) {
	f.t.Helper()
	f.mutate(f.other(nil), "ops", fmt.Sprintf(format, args...))
}

// try has ops ask a node for an operation that may fail.
func (f *fleet) try(n *member, format string, args ...any) {
	operation := fmt.Sprintf(format, args...)
	answer, err := n.ask("ops", "mutation {"+operation+" {... on Refused {message}}}")
	f.t.Logf("%s: %s %v", operation, answer, err)
}

// tools is a part of each seat that can be made to fail or to be slow.
type tools struct {
	mu       sync.Mutex
	failures int // of Down
	warm     time.Duration
}

func (*tools) Name() string                             { return "tools" }
func (*tools) Up(context.Context, component.Held) error { return nil }

func (t *tools) set(failures int, warm time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.failures, t.warm = failures, warm
}

func (t *tools) Warm(ctx context.Context, _ string) error {
	t.mu.Lock()
	takes := t.warm
	t.warm = 0
	t.mu.Unlock()
	select {
	case <-time.After(takes):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (t *tools) Down(context.Context, string, component.Mode) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failures--; t.failures >= 0 {
		return errors.New("a program does not end")
	}
	return nil
}

// listener takes connections in memory: a socket would stop the simulated time.
type listener struct {
	calls chan net.Conn
	life  context.Context
	close context.CancelFunc
}

func newListener() *listener {
	l := &listener{calls: make(chan net.Conn)}
	l.life, l.close = context.WithCancel(context.Background())
	return l
}

func (l *listener) Close() error { l.close(); return nil }
func (*listener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8420} }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.calls:
		return conn, nil
	case <-l.life.Done():
		return nil, net.ErrClosed
	}
}

func (l *listener) dial(context.Context, string, string) (net.Conn, error) {
	here, there := net.Pipe()
	select {
	case l.calls <- there:
		return here, nil
	case <-l.life.Done():
		return nil, net.ErrClosed
	}
}

func (l *listener) request(line, body string, h http.Header) ([]byte, error) {
	method, path, _ := strings.Cut(line, " ")
	r, _ := http.NewRequest(method, "http://localhost"+path, strings.NewReader(body))
	r.Header = h
	transport := &http.Transport{DialContext: l.dial}
	defer transport.CloseIdleConnections()
	response, err := transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= 300 && path != "/graphql" { // whose errors are answers
		return nil, fmt.Errorf("%s: %s: %s", line, response.Status, text)
	}
	return text, err
}
