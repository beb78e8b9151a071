package sim_test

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
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/metrics"
	"github.com/seat-tenure/tenure/test/sim"
)

const (
	adminToken = "a-token-for-the-simulator-only-0"
	// searchedAgain is how long after its completion an erasure has searched once more, if all is well.
	searchedAgain = 75 * time.Second
)

// guest is the second customer of a conversation, and the one whom scripts erase.
func (d desk) guest() string { return "slack:G" + d.channel() }

// erase has an operator ask some node for an erasure, and another if it does not begin soon.
func (w *world) erase(d desk, how string) {
	t := target{events.EraseSender, d.guest()}
	if how == "conversation" {
		t = target{events.EraseConversation, d.conversation}
	}

	mutation := fmt.Sprintf(`mutation { erase(%s: %q, reason: %q) { id } }`, t.kind, t.name, w.service.request(t))
	w.after(5*time.Second, func() {
		if !w.service.begun(t) {
			w.erase(d, how)
		}
	})

	if p := w.nextAsked(); p != nil {
		w.acts.Go(func() {
			_, err := p.api.query(w.ctx, mutation)
			w.answered(sim.Erase, err)
		})
	}
}

// noteGuest keeps what a guest has written as a note, so that an erasure has more than her turns to find.
func (a agent) noteGuest(ctx context.Context, req runner.Request, calls runner.Calls) error {
	for _, e := range req.Events {
		if e.Sender != (desk{req.Seat, e.Conversation}).guest() {
			continue
		}
		if err := a.call(ctx, calls, "g", "remember", string(e.Data)); errors.Is(err, runner.ErrFenced) {
			return err
		}
	}
	return nil
}

// eraseAt erases a message for a process, and tells the judges what is gone.
func (w *world) eraseAt(ctx context.Context, l *lane, seq uint64) error {
	stream := w.f.Conn.Stream(l.st)
	msg, _ := stream.Get(w.ctx, seq) // if it is gone already, nothing is decoded below
	if err := l.to.Erase(ctx, seq); err != nil {
		return err
	}

	// The judges must first know the message and the erasure that named it, which may have landed in this same instant.
	w.flush()

	w.erased.Store(position{l.st, seq}, true)
	if r, err := events.Decode(w.f.Subjects, msg); err == nil {
		w.judge.Erased(r, time.Now())
		w.service.erased(r.Event)
	}

	return nil
}

// takingsErasedOpen returns the subjects of the takings that were erased on a seat without a holder, where no end is recorded first.
// No export has them, and to an audit they would seem to last for ever. The caller holds w.mu.
func (w *world) takingsErasedOpen() map[string]bool {
	open := map[string]bool{}
	for _, msg := range w.history[events.StreamMemories] {
		delete(open, msg.Subject)
		if _, erased := w.erased.Load(position{msg.Stream, msg.Seq}); !erased {
			continue
		}

		r, _ := events.Decode(w.f.Subjects, msg) // landed has reported what cannot be read
		if j, is := r.Event.(events.JobRecorded); is && job.Taken(j) {
			open[msg.Subject] = true
		}
	}

	return open
}

// checkErased checks that a fleet at rest has nothing left of erased customers.
func (w *world) checkErased() {
	last := w.service.lastErasure()
	if last.IsZero() {
		return
	}

	w.until(last.Add(searchedAgain))
	left := w.remnants()
	if len(left) > 0 { // a search that met a fault pauses before it tries again
		w.until(time.Now().Add(restWithin))
		left = w.remnants()
	}

	for _, fault := range left {
		w.fault("%s", fault)
	}
}

// remnants searches the streams and each node's views for erased messages. WORK is masked and not erased, so it is
// read through the views.
func (w *world) remnants() (left []string) {
	for _, st := range slices.DeleteFunc(streams.All(), func(st events.Stream) bool { return st == events.StreamWork }) {
		stream := w.f.Conn.Stream(st)
		info, _ := stream.Info(w.ctx) // this connection has no faults
		for seq := info.First; seq <= info.Last; seq++ {
			if m, err := stream.Get(w.ctx, seq); err == nil {
				left = append(left, w.service.remnants(fmt.Sprintf("%s at %d (%s)", st, seq, m.Subject), string(m.Data))...)
			}
		}
	}

	for _, p := range w.nodes {
		for _, d := range w.people.desks {
			text, err := p.api.query(w.ctx, fmt.Sprintf(viewsQuery, d.seat, d.conversation))
			if err != nil {
				w.fault("read the views of %s: %v", p.Self, err)
			}
			left = append(left, w.service.remnants("the views of "+string(p.Self), text)...)
		}
	}

	return left
}

const viewsQuery = `{
	turns(handle: %[1]q, conversation: %[2]q, first: 60) { edges { node { completion { reply why } } } }
	findConversations(handle: %[1]q, search: "said") { edges { node { summary } } }
}`

// pipes is the listener of a node's API, without a network.
type pipes struct {
	calls  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

// serveAPI gives the process the API, through which operators erase and cancel. Other scripts save that work.
func (p *process) serveAPI(g *node.Given) {
	if !p.w.erases() && !p.w.hasTeam() {
		return
	}

	tokens, _ := graph.ParseTokens("tokens", adminToken+" admin") // it is well formed
	p.api = &pipes{calls: make(chan net.Conn), closed: make(chan struct{})}
	g.API = &node.API{Listener: p.api, Tokens: func() *graph.Tokens { return tokens }}
	g.Metrics = metrics.New("sim")
}

func (w *world) erases() bool {
	return slices.ContainsFunc(w.script.Steps, func(s sim.Step) bool { return s.Do == sim.Erase })
}

func (l *pipes) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }

func (l *pipes) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *pipes) Accept() (net.Conn, error) {
	select {
	case conn := <-l.calls:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipes) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	here, there := net.Pipe()
	select {
	case l.calls <- there:
		return here, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// query returns the answer to a GraphQL operation.
func (l *pipes) query(ctx context.Context, operation string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, restFor)
	defer cancel()
	body, _ := json.Marshal(map[string]string{"query": operation}) // strings always encode
	r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://localhost/graphql", bytes.NewReader(body))
	r.Header = http.Header{"Authorization": {"Bearer " + adminToken}, "Content-Type": {"application/json"}}

	transport := &http.Transport{DialContext: l.dial}
	defer transport.CloseIdleConnections()
	response, err := transport.RoundTrip(r)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK || strings.Contains(string(answer), `"errors"`) {
		return "", fmt.Errorf("%s: %s", response.Status, answer)
	}

	return string(answer), err
}
