package seattest

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/handoff"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/sagas"
)

// Config is how a node differs from the plain one.
type Config struct {
	ID     string
	Labels map[string]string
	Limits seat.Limits // default: 4 and 2, fixed
	Local  string
	TTL    time.Duration // default: the fleet's, as the product has it (L7)
	Sweep  time.Duration // default: 5 s
	// DeadOwners is set, beside Local, on a node of a fleet.
	DeadOwners *[]events.Incarnation
	// Witness is the digest of the node's witness. Such a node reads the feature level as it starts.
	Witness string
	// Quick, if set, gives the node a pulse, and is as in seat.Deps. Such a node reads the feature level as it starts.
	Quick func(handle string) bool
	// CrashLoop is as in seat.Config.
	CrashLoop bool
	// Parts of each seat; made once the node itself is put together.
	Parts func(*Node) []component.Part
	// Renewed is told what the host tells of renewed seats.
	Renewed func(handles []string)
	// Leases wraps what the host writes leases with.
	Leases func(seat.Leases) seat.Leases
	// Handoffs wraps what the host writes handoffs with.
	Handoffs func(handoff.Steps) handoff.Steps
	// Gates hold the seats' inboxes; default: there is none to hold.
	Gates seat.Gates
	// Store wraps what the node sees of the broker.
	Store func(broker.Store) broker.Store
	// Behind says that the node's view is not level with the log (P10).
	Behind func() bool
	// Lag is how long the node's view takes for each batch of events.
	Lag time.Duration
	// Converged says that the node runs the company that its view has (P10); default: it does.
	Converged func() bool
	// Watches says that the node runs no seats.
	Watches bool
	// Protocol is the node's lease protocol; default: this build's (V1).
	Protocol int
	// Watchdog watches the node's duties; default: nothing does.
	Watchdog *watchdog.Dog
	// Observe is told what the host does; default: nothing is.
	Observe seat.Observer
	// Log takes what the node logs; default: records of its own.
	Log *Records
	// Reuse boots the node as that incarnation, else a new one.
	Reuse events.Incarnation
}

// Node is one process on the fleet.
type Node struct {
	ID      string
	Self    events.Incarnation
	Conn    *broker.Memory // its connection, with its faults
	Store   broker.Store   // the same, as the node sees it
	Clock   *Clock
	Shell   *commands.Shell
	Cursors *commands.Cursors
	Host    *seat.Host
	Log     *Records

	model    model
	logClock *broker.LogClock
	stop     context.CancelFunc // SIGTERM
	parts    sync.WaitGroup
	ended    chan struct{} // closed when Host.Run has returned
}

// Start boots a node. It runs until Stop, Kill or the end of the test.
func (f *Fleet) Start(cfg Config) *Node {
	n := &Node{
		ID: cfg.ID, Self: cfg.Reuse, Conn: f.Conn.Peer(), Clock: &Clock{}, Log: cfg.Log,
		model: newModel(f), ended: make(chan struct{}),
	}
	if n.Log == nil {
		n.Log = &Records{}
	}
	if n.Self == "" {
		n.Self = f.Boot(cfg.ID)
	}
	n.Store = n.Conn
	if cfg.Store != nil {
		n.Store = cfg.Store(n.Conn)
	}
	n.Shell = commands.New(NewLog(n.Store), f.Subjects, n.Self)
	if cfg.Witness != "" || cfg.Quick != nil {
		if _, _, err := n.Shell.Company(f.tb.Context()); err != nil {
			f.tb.Fatalf("read the feature level: %v", err)
		}
	}
	n.Cursors = n.Shell.Cursors(broker.NewMailboxes(n.Store))
	n.logClock = broker.NewLogClock(n.Store.Stream(events.StreamFleet), n.Clock.Now, f.TTL)
	n.Host = f.host(n, cfg)

	running, stop := context.WithCancel(f.tb.Context())
	serving, end := context.WithCancel(context.WithoutCancel(f.tb.Context()))
	n.stop = stop
	n.parts.Go(func() { _ = n.logClock.Run(serving) })
	n.parts.Go(func() { _ = n.model.rows.Project(serving, source{n.Store, n.Host, cfg.Lag}, events.StreamFleet) })
	n.parts.Go(func() {
		_ = n.Host.Run(running)
		close(n.ended)
		end()
	})
	f.tb.Cleanup(func() {
		stop()
		n.parts.Wait()
		_ = n.model.rows.Close()
		n.Conn.Faults.Settle()
		_ = n.Conn.Close()
	})
	return n
}

func (f *Fleet) host(n *Node, cfg Config) *seat.Host {
	c := seat.Config{
		NodeID: cfg.ID, Facts: events.NodeFacts{Roles: []string{events.RoleSeats}, Labels: cfg.Labels},
		TTL: f.TTL, SweepInterval: 5 * time.Second, Limits: cfg.Limits, Local: cfg.Local, RunsSeats: !cfg.Watches,
		Protocol: cmp.Or(cfg.Protocol, seat.Protocol), DeadOwners: cfg.DeadOwners, Witness: cfg.Witness, CrashLoop: cfg.CrashLoop,
	}
	if cfg.Watches {
		c.Facts.Roles = []string{"api"}
	}
	if cfg.TTL > 0 {
		c.TTL = cfg.TTL
	}
	if cfg.Sweep > 0 {
		c.SweepInterval = cfg.Sweep
	}
	if c.Limits == (seat.Limits{}) {
		c.Limits = seat.Limits{Claim: 4, Release: 2}
	}
	d := seat.Deps{
		Self: n.Self, Leases: n.Shell, Reporter: n.Shell, Takeover: n.Cursors, LogClock: n.logClock,
		Fleet: &seat.Sighting{
			View: n.model.view,
			Presences: func(ctx context.Context) ([]events.Message, error) {
				return n.Store.Stream(events.StreamFleet).LastPerSubject(ctx, f.Subjects.Families(events.KindNode))
			},
			Subjects: f.Subjects, Behind: func() bool { return false },
			Converged: cfg.Converged, Reached: n.model.reached, Protocol: cmp.Or(cfg.Protocol, seat.Protocol),
		},
		Handoffs: n.Shell, Gates: openGates{},
		Renewed: func([]string) {}, Now: n.Clock.Now, Log: n.Log.Logger(), Observe: cfg.Observe, Watchdog: cfg.Watchdog,
	}
	if cfg.Quick != nil {
		d.Pulses = broker.Pulses{Store: n.Store, Clock: n.logClock}
		d.Quick = cfg.Quick
		d.Pulsed = func() {}
	}
	if cfg.Behind != nil {
		d.Fleet.(*seat.Sighting).Behind = cfg.Behind
	}
	if cfg.Renewed != nil {
		d.Renewed = cfg.Renewed
	}
	if cfg.Leases != nil {
		d.Leases = cfg.Leases(n.Shell)
	}
	if cfg.Handoffs != nil {
		d.Handoffs = cfg.Handoffs(n.Shell)
	}
	if cfg.Gates != nil {
		d.Gates = cfg.Gates
	}
	if cfg.Parts != nil {
		d.Parts = cfg.Parts(n)
	}
	return seat.New(c, d)
}

// openGates is a node whose seats have no inbox to hold.
type openGates struct{}

// Busy implements seat.Gates.
func (openGates) Busy(string) bool { return false }

// Quiesce implements handoff.Gates.
func (openGates) Quiesce(context.Context, string, string) error { return nil }

// Lift implements handoff.Gates.
func (openGates) Lift(string, func(sagas.Holds) sagas.Holds) {}

// Stop drains the node, as SIGTERM does, and waits until it has ended.
func (n *Node) Stop() {
	n.stop()
	<-n.ended
}

// Kill ends the node as SIGKILL does: nothing of it reaches the log any more.
func (n *Node) Kill() {
	n.Conn.Faults.CutOff(true)
	n.stop()
}

// LogClock judges lapses for the node.
func (n *Node) LogClock() *broker.LogClock { return n.logClock }

// Ended is closed once the host has given everything back, or given up on it.
func (n *Node) Ended() <-chan struct{} { return n.ended }

// View runs fn on the node's read model at one instant; it is a seat.View.
func (n *Node) View(fn func(projections.Reader) error) error { return n.model.view(fn) }
