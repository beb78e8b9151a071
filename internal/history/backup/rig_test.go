package backup_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

func TestMain(m *testing.M) { fleettest.Main(m) }

const ttl = 15 * time.Second

const twoSeats = `company: {name: Acme}
roles:
  - {handle: ping, runner: {exec: [agent]}}
  - {handle: pong, runner: {exec: [agent]}}
`

// fleet is whole nodes on the in-memory broker. Their agent makes the call that its mail names, or relays it.
type fleet struct {
	*seattest.Fleet
	t     *testing.T
	nodes []*nodetest.Node

	mu  sync.Mutex
	ran map[string]string // the data of each mail that a turn ran on, by id
}

func bubble(t *testing.T, fn func(*fleet)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { fn(newFleet(t, ttl)) })
}

func newFleet(t *testing.T, ttl time.Duration) *fleet {
	f := &fleet{Fleet: seattest.New(t, ttl), t: t, ran: map[string]string{}}
	t.Cleanup(f.stop)
	return f
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (f *fleet) check(err error) {
	if f.t.Helper(); err != nil {
		f.t.Fatal(err)
	}
}

func (*fleet) Traits() runner.Traits { return runner.Traits{} }

func (f *fleet) Run(ctx context.Context, req runner.Request, calls runner.Calls) (_ runner.Reply, err error) {
	for _, e := range req.Events {
		f.mu.Lock()
		f.ran[e.ID] = string(e.Data)
		f.mu.Unlock()
		var do struct {
			Call        string
			With        json.RawMessage
			Chain, Left int
		}
		if json.Unmarshal(e.Data, &do); do.Left > 0 {
			to := map[string]string{"ping": "pong", "pong": "ping"}[req.Seat]
			do.Call, do.With = "send", fmt.Appendf(nil, `{"to":%q,"data":{"chain":%d,"left":%d}}`, to, do.Chain, do.Left-1)
		}
		if do.Call != "" && err == nil {
			_, err = calls.Call(ctx, e.ID, do.Call, do.With)
		}
	}

	return runner.Reply{JSON: json.RawMessage(`{}`)}, err
}

func (f *fleet) ranOn(id string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.ran[id]
}

func (f *fleet) start(id, doc string, changes ...func(*node.Given)) *nodetest.Node {
	n := nodetest.Start(f.t.Context(), f.Fleet, id, func(_ *nodetest.Node, g *node.Given) {
		g.Runner = func(company.Role) runner.Runner { return f }
		g.Config.Node.Roles = append(g.Config.Node.Roles, "data")
		if doc != "" {
			g.Company = &roster.Document{Name: "company.yaml", Text: []byte(doc)}
		}
		for _, change := range changes {
			change(g)
		}
	})
	f.nodes = append(f.nodes, n)
	f.Until(func() bool {
		select {
		case <-n.Ended():
			f.t.Fatal(n.Stop())
		default:
		}
		return len(n.Held()) > 0
	})
	return n
}

// stop ends the nodes, none of which may have raised an alarm.
func (f *fleet) stop() {
	for _, n := range f.nodes {
		for _, r := range n.Log.All("") {
			if r.Level >= slog.LevelError {
				f.t.Errorf("%s logged %s %v", n.ID, r.Name, r.Attrs)
			}
		}
	}
	for _, n := range f.nodes {
		n.Stop()
	}
	f.nodes = nil
}

func (f *fleet) send(seat, id, data string) {
	must(f.Op.Send(f.t.Context(), events.Mail{Handle: seat, Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Data: []byte(data)}))
}

func (f *fleet) await(seat, id string) (c events.TurnCompleted) {
	f.Until(func() (done bool) {
		c, done, _ = f.Op.Completed(f.t.Context(), seat, id)
		return done
	})
	return c
}

func (f *fleet) work(seat, id, data string) events.TurnCompleted {
	f.send(seat, id, data)
	return f.await(seat, id)
}

func (f *fleet) operate(op operation.Operation) graph.Done {
	return must(f.nodes[0].Up().Operator().Operate(f.t.Context(), operation.Act{Actor: "ada", Reason: "test"}, op))
}

func source(store broker.Store) backup.Source {
	return backup.Source{Store: store, Self: "op:00000000"}
}

// backup takes a backup that passes the audit, through a node if there is one.
func (f *fleet) backup() []byte {
	f.t.Helper()
	var file bytes.Buffer
	create := source(f.Conn).Create
	if len(f.nodes) > 0 {
		create = f.nodes[0].Up().Backup
	}
	f.check(create(f.t.Context(), &file, "ada"))
	if report := verified(file.Bytes()).Audit; !report.OK() {
		f.t.Errorf("VIOLATION: the audit says %v", report.Violations)
	}
	return file.Bytes()
}

func verified(file []byte) *backup.File { return must(backup.Verify(bytes.NewReader(file))) }

// restore stops f, and returns a new fleet without nodes, in which the backup's open work goes on.
func (f *fleet) restore(file, forgetFrom []byte) *fleet {
	f.t.Helper()
	f.stop()
	v, to := verified(file), newFleet(f.t, f.TTL)
	if forgetFrom != nil {
		f.check(v.ForgetFrom(bytes.NewReader(forgetFrom), bytes.NewReader(file)))
	}

	plan := must(v.Plan(seattest.Prefix, "test", 0, time.Now()))
	stoppedAtBackup(plan)
	f.check(plan.Load(f.t.Context(), bytes.NewReader(file), to.Conn, ""))

	return to
}

func gunzip(file []byte) []byte { return must(io.ReadAll(must(gzip.NewReader(bytes.NewReader(file))))) }

// hooked calls before ahead of each append and each read of a stream.
type hooked struct {
	broker.Store
	before func(op string, st events.Stream)
}

func (h hooked) Stream(st events.Stream) broker.Stream {
	return hookedStream{h.Store.Stream(st), h, st}
}

type hookedStream struct {
	broker.Stream
	h    hooked
	name events.Stream
}

func (s hookedStream) Append(ctx context.Context, w events.Write) (uint64, error) {
	s.h.before("append", s.name)
	return s.Stream.Append(ctx, w)
}

func (s hookedStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	return s.Stream.Follow(ctx, from, filters, func(batch []events.Message, caughtUp bool) error {
		s.h.before("read", s.name)
		return fn(batch, caughtUp)
	})
}
