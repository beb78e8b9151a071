package sim_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
	"github.com/seat-tenure/tenure/projections"
)

// office is a fleet of whole nodes with an estate. Nodes whose ids come before "x" have the role data.
type office struct {
	spenders
	disks  map[string]*faultyDisk
	agent  func(officeTurn) error
	change func(*node.Given)
	ops    atomic.Int64
}

var byAnn = records.Act{Actor: "ann", Reason: "test"}

func officeCompany(seats int) string {
	document := "company: {name: Acme}\nestate: {}\nretention: {versions: 1h}\nroles:\n"
	for i := range seats {
		document += fmt.Sprintf("  - {handle: s%d, runner: {echo: {}}}\n", i)
	}
	return document
}

// inOffice runs play on a fleet that has no nodes yet.
func inOffice(t *testing.T, seats int, play func(*testing.T, *office)) {
	synctest.Test(t, func(t *testing.T) {
		o := &office{disks: map[string]*faultyDisk{}, agent: func(officeTurn) error { return nil }, change: func(*node.Given) {}}
		o.Fleet, o.t, o.document = seattest.New(t, 15*time.Second), t, officeCompany(seats)
		o.nodes, o.dead = map[string]*nodetest.Node{}, map[*nodetest.Node]bool{}
		defer func() {
			for _, n := range o.all {
				_ = n.Stop()
			}
		}()
		play(t, o)
	})
}

// start boots one node for each letter, with the rows that it had before.
func (o *office) start(ids string) {
	for _, id := range strings.Split(ids, "") {
		disk := o.disks[id].reopened()
		n := nodetest.Start(o.t.Context(), o.Fleet, id, func(_ *nodetest.Node, g *node.Given) {
			c := &g.Config
			if id < "x" {
				c.Node.Roles = append(c.Node.Roles, "data")
			}
			c.Estate.StallAfter, c.Estate.DeferralGrace, c.Estate.ViewBound, c.Estate.RemindAfter = 15*time.Second, 40*time.Second, 20*time.Second, 5*time.Minute
			c.Mailbox.Tick, c.Mailbox.Grace, c.Retention.Tick, c.Retention.Tombstones, c.Embeddings.Tick = 10*time.Second, 30*time.Second, 10*time.Second, time.Second, 5*time.Second
			g.Company = &roster.Document{Name: "company.yaml", Text: []byte(o.document), First: true}
			g.OpenEstate = func(context.Context) (estate.Disk, error) { return disk, nil }
			g.Runner = func(company.Role) runner.Runner { return o }
			o.change(g)
		})
		o.nodes[id], o.disks[id], o.all = n, disk, append(o.all, n)
		o.await("node "+id+" is up", func() bool { return n.Up() != nil })
	}
}

func (o *office) await(what string, ok func() bool) {
	o.t.Helper()
	poll.Until(o.t, 2*time.Minute, 250*time.Millisecond, what, ok)
}

func (o *office) check(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

func (o *office) at(id string) *estate.Service { return o.nodes[id].Up().Estate() }

func (o *office) try(id string, q records.Request) (records.Result, error) {
	q.By, q.Op = records.ByPerson("ann"), records.OpID(fmt.Sprint(o.ops.Add(1)))
	return o.at(id).Do(o.t.Context(), q)
}

func (o *office) do(id string, q records.Request) records.Result {
	o.t.Helper()
	res, err := o.try(id, q)
	o.check(err)
	return res
}

func (o *office) refused(id string, q records.Request, code errcode.Code, says string) {
	o.t.Helper()
	if res, err := o.try(id, q); !errcode.Is(err, code) || !strings.Contains(err.Error(), says) {
		o.t.Fatalf("%s %s on node %s: got %+v, %v; want %s with %q", q.Method, q.ID, id, res, err, code, says)
	}
}

func addTask(title, owner string, needs ...string) records.Request {
	return records.Request{Method: records.Add, Kind: events.EstateTask, Title: &title, Owner: &owner, Needs: needs}
}

func onPage(method records.Method, path string, version int) records.Request {
	return records.Request{Method: method, Kind: events.EstatePage, ID: path, Version: version, Text: new(records.LongText(fmt.Sprint(path, " ", version+1)))}
}

func (o *office) tasks(id string) (all []*records.Task) {
	o.t.Helper()
	for next := new(""); next != nil; {
		res := o.do(id, records.Request{Method: records.ListTasks, After: *next})
		all, next = append(all, res.Tasks...), res.Next
	}
	return all
}

// awaitEqualCopies waits until the nodes' copies are level, and compares their rows.
func (o *office) awaitEqualCopies(ids string) {
	o.t.Helper()
	o.await("the copies are level and equal", func() bool {
		return !slices.ContainsFunc(strings.Split(ids, ""), func(id string) bool {
			return !o.at(id).Level() || !maps.Equal(o.disks[id].reopened().rows, o.disks[ids[:1]].reopened().rows)
		})
	})
}

// officeTurn is one turn of the scripted agent.
type officeTurn struct {
	runner.Request
	call func(tool, args string) (json.RawMessage, error)
	wait func(time.Duration) error
}

func (t officeTurn) task(tool, args string) (*records.Task, error) {
	var res records.Result
	value, err := t.call(tool, args)
	if err == nil {
		err = json.Unmarshal(value, &res)
	}
	return res.Task, err
}

func (*office) Traits() runner.Traits { return runner.Traits{} }

func (o *office) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	err := o.agent(officeTurn{
		req,
		func(tool, args string) (json.RawMessage, error) { return calls.Call(ctx, "1", tool, []byte(args)) },
		func(d time.Duration) error { return pass(ctx, d) },
	})
	if err != nil {
		return runner.Reply{}, err
	}
	return runner.Reply{JSON: []byte(`"ok"`)}, nil
}

// faultyDisk is a copy's disk. It outlives its node.
type faultyDisk struct {
	mu    sync.Mutex
	rows  map[string]string
	fault func() error // called before each write
}

func (d *faultyDisk) reopened() *faultyDisk {
	if d == nil {
		return &faultyDisk{rows: map[string]string{}}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return &faultyDisk{rows: maps.Clone(d.rows), fault: d.fault}
}

func (d *faultyDisk) fail(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fault = func() error { return err }
}

func (d *faultyDisk) Get(key string) ([]byte, bool, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	row, found := d.rows[key]
	return []byte(row), found, nil
}

func (d *faultyDisk) Scan(prefix, after string, limit int) (page []projections.KeyRow, _ error) {
	rows := d.reopened().rows
	for _, key := range slices.Sorted(maps.Keys(rows)) {
		if strings.HasPrefix(key, prefix) && key > after && len(page) < limit {
			page = append(page, projections.KeyRow{Key: key, Row: []byte(rows[key])})
		}
	}
	return page, nil
}

func (d *faultyDisk) Write(rows []projections.KeyRow) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.fault != nil {
		if err := d.fault(); err != nil {
			return err
		}
	}
	for _, r := range rows {
		if d.rows[r.Key] = string(r.Row); r.Row == nil {
			delete(d.rows, r.Key)
		}
	}
	return nil
}

func (d *faultyDisk) Clear() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.rows)
	return nil
}

func (*faultyDisk) Close() error { return nil }

// seed appends n versions of pages straight to the log, 300 pages in turn.
func (o *office) seed(n int) {
	pages := make([]events.Event, n)
	for i := range pages {
		pages[i] = records.Record{Kind: events.EstatePage, ID: fmt.Sprint("seed/", i%300), Generation: 1, Version: 1 + i/300}
	}
	o.check(o.Op.AppendEstate(o.t.Context(), events.StreamEstate, pages...))
}
