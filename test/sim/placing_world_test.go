package sim_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
	"github.com/seat-tenure/tenure/test/sim"
)

// placingCompany has two seats that compete for the slots. Only s0 retries a lost launch.
const placingCompany = `company: {name: Acme}
roles:
  - handle: s0
    runner: {sandbox: {}}
    concurrency: 10
    sandbox: {command: [simulated], placement: any, timeout: 90s, keep: 20s, lost_after: 45s, retries: 2}
  - handle: s1
    runner: {sandbox: {}}
    concurrency: 10
    sandbox: {command: [simulated], placement: any, timeout: 90s, keep: 20s, lost_after: 45s}
`

const (
	placingSlots = 2 // of each node
	// hop is how long each message takes. It separates the steps of a placing, so that a fault can hit just one.
	hop = time.Millisecond
	// never delays a message until the fleet has ended. Unlike a cut connection, that gives its sender no error.
	never = 24 * time.Hour
)

// placers is a fleet whose seats run the real sandbox runner, with the real router, hosts and bus. Only the commands are
// fakes. Of its world it uses the schedule, the faults of processes and the audit.
type placers struct {
	*world
	launches *launchJudge
	disks    map[string]*sandboxDisk // by node; they outlast a restart

	// A world that builds on this one replaces these before a node joins.
	given    func(*process, *node.Given)
	run      func(sandboxtest.Launch) (time.Duration, sandbox.Status)
	recorded func(events.JobRecorded)

	processes sync.Map // by incarnation
	holders   sync.Map // by seat, the process that last recorded a job
	messages  atomic.Int64
	healed    atomic.Bool
}

func newPlacers(t *testing.T, seed uint64, ttl time.Duration) *placers {
	w := &placers{launches: newLaunchJudge(), disks: map[string]*sandboxDisk{}, world: &world{
		script: sim.Script{Seed: seed}, f: seattest.New(t, ttl), judge: sim.NewJudge(ttl), service: newService(), ctx: t.Context(),
		nodes: map[string]*process{}, history: map[events.Stream][]events.Message{}, granted: map[sim.Verb]int{},
	}}
	w.given = func(*process, *node.Given) {}
	w.run = w.command
	w.recorded = func(events.JobRecorded) {}

	for _, st := range []events.Stream{events.StreamFleet, events.StreamCursor, events.StreamWork, events.StreamDead, events.StreamMemories} {
		w.f.Conn.Tell(st, w.stored)
	}

	return w
}

// stored sees a write before its writer has the answer.
func (w *placers) stored(msg events.Message) {
	w.mu.Lock()
	w.history[msg.Stream] = append(w.history[msg.Stream], msg)
	w.mu.Unlock()

	r, _ := events.Decode(w.f.Subjects, msg) // the audit reports errors
	if j, is := r.Event.(events.JobRecorded); is {
		holder, _ := w.processes.Load(j.Owner)
		w.holders.Store(j.Handle, holder)
		w.recorded(j)
		if w.launches.record(j) && j.Sandbox.Node != j.Owner.NodeID() {
			w.disturb(holder.(*process), "start request", 4) // without a cap, the holder awaits no write in between
		}
	}
}

// disturb loses or delays what p sends next, in one case of oneIn.
func (w *placers) disturb(p *process, what string, oneIn int) {
	draw := drawFor(w.script.Seed, "message", w.messages.Add(1))
	if w.healed.Load() || draw.IntN(oneIn) > 0 {
		return
	}

	delay := never
	if draw.IntN(3) == 0 {
		w.launches.saw("lost " + what)
	} else {
		w.launches.saw("late " + what)
		delay = time.Second << draw.IntN(7) // on both sides of each timeout
	}

	p.Conn.Faults.Delay(delay)
	time.AfterFunc(hop*3/2, func() { p.Conn.Faults.Delay(hop) })
}

// join starts a process of a node.
func (w *placers) join(id string) {
	if w.disks[id] == nil {
		w.disks[id] = &sandboxDisk{}
		w.disks[id].Run = func(l sandboxtest.Launch) (time.Duration, sandbox.Status) {
			w.launches.start(id, l.Ref)
			return w.run(l)
		}
	}

	p := &process{w: w.world, gate: &gate{}}
	nodetest.Start(w.ctx, w.f, id, func(n *nodetest.Node, g *node.Given) {
		p.Node = n
		p.wire = &wire{Store: n.Conn, p: p, turns: writes{attempts: map[tenureOf]map[uint64]int{}, admitted: map[admission]uint64{}}}
		p.Conn.Faults.Delay(hop)
		w.processes.Store(n.Self, p)

		g.Store = p.wire
		g.Company = &roster.Document{Name: "company.yaml", Text: []byte(placingCompany), First: true}
		g.Config.Seat.Sandboxes = nodeconfig.OrAuto(fmt.Sprint(placingSlots))
		g.SandboxMachine = machine{w.disks[id], w, p}
		w.given(p, g)
	})

	w.note(string(p.Self) + " starts")
	w.all = append(w.all, p)
	w.nodes[id] = p
}

// command decides what a launch does: it never ends, asks, or prints its input.
func (w *placers) command(l sandboxtest.Launch) (time.Duration, sandbox.Status) {
	draw := drawFor(w.script.Seed, "command", l.Stdin)
	takes := time.Second << draw.IntN(6)
	switch draw.IntN(20) {
	case 0:
		return never, sandbox.Status{}
	case 1, 2, 3, 4, 5:
		return takes, sandbox.Status{Question: "Which branch?"}
	}

	return takes, sandbox.Status{Stdout: l.Stdin}
}

// sandboxDisk recognizes a repeated start until the sandbox is stopped, as sandbox.Local does. A Fake alone forgets it once
// the sandbox has gone unpolled for too long. The Host makes one call at a time for a sandbox.
type sandboxDisk struct {
	sandboxtest.Fake
	latest sync.Map // the number of the launch, by sandbox id
}

func (d *sandboxDisk) Start(ctx context.Context, ref sandbox.Ref, in sandbox.Input) error {
	if latest, known := d.latest.Load(ref.ID); known && latest.(int) >= ref.Launch {
		return nil
	}
	d.latest.Store(ref.ID, ref.Launch)

	return d.Fake.Start(ctx, ref, in)
}

func (d *sandboxDisk) Stop(ctx context.Context, ref sandbox.Ref) error {
	d.latest.Delete(ref.ID)
	return d.Fake.Stop(ctx, ref)
}

// machine is a node's sandboxes as one process reaches them. Its calls tell which message is sent next.
type machine struct {
	disk *sandboxDisk
	w    *placers
	p    *process
}

// alive waits while the process is frozen.
func (m machine) alive() bool {
	m.p.gate.wait()
	return !m.p.dead.Load()
}

func (m machine) Start(ctx context.Context, ref sandbox.Ref, in sandbox.Input) error {
	if !m.alive() {
		return errNobody
	}

	if holder, _ := m.w.holders.Load(ref.Seat); holder != m.p {
		m.w.disturb(m.p, "start answer", 3)
	}

	err := m.disk.Start(ctx, ref, in)
	if drawFor(m.w.script.Seed, "start", m.w.messages.Add(1)).IntN(8) == 0 { // the holder will ask again
		m.w.launches.saw("error after a start")
		return sandboxtest.ErrSilent
	}

	return err
}

func (m machine) Poll(ctx context.Context, ref sandbox.Ref, ttl time.Duration) (sandbox.Status, error) {
	if !m.alive() {
		return sandbox.Status{}, errNobody
	}

	return m.disk.Poll(ctx, ref, ttl)
}

func (m machine) Stop(ctx context.Context, ref sandbox.Ref) error {
	if !m.alive() {
		return errNobody
	}

	return m.disk.Stop(ctx, ref)
}

func (m machine) Read(ctx context.Context, ref sandbox.Ref, file sandbox.File, offset int64) (sandbox.Chunk, error) {
	if !m.alive() {
		return sandbox.Chunk{}, errNobody
	}

	if holder, _ := m.w.holders.Load(ref.Seat); holder != m.p {
		m.w.disturb(m.p, "bundle", 6)
	}

	return m.disk.Read(ctx, ref, file, offset)
}

// Running is called for a survey, and with a longer deadline for a reservation. It must not wait, because its caller holds a
// mutex, and virtual time stands still while a goroutine waits for one.
func (m machine) Running(ctx context.Context) ([]sandbox.Ref, error) {
	running, err := m.disk.Running(ctx)
	deadline, _ := ctx.Deadline()
	switch {
	case time.Until(deadline) > 5*time.Second:
		m.w.disturb(m.p, "reserve answer", 8)
	case len(running) < placingSlots: // a holder will ask for the free slot, unless that is reserved
		for _, holder := range m.w.holders.Range {
			m.w.disturb(holder.(*process), "reserve request", 60)
		}
	}

	return running, err
}
