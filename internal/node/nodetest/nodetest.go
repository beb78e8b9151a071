// Package nodetest starts whole nodes, as users run them, inside a testing/synctest bubble.
// What they stand on is in memory: the log, the operators' bus and the views.
package nodetest

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

// Node is one run of a node. It may be up only later: see Up.
type Node struct {
	ID    string
	Self  events.Incarnation
	Conn  *broker.Memory // its connection, with its faults
	Clock *seattest.Clock
	Log   *seattest.Records

	up    atomic.Pointer[node.Node]
	stop  context.CancelFunc
	ended chan struct{}
	err   error // of the end, once ended is closed
}

// Start starts a node on the fleet. change may change what it is assembled from. It runs
// until Stop or Kill, one of which the caller owes it.
func Start(ctx context.Context, f *seattest.Fleet, id string, change func(*Node, *node.Given)) *Node {
	n := &Node{
		ID: id, Self: f.Boot(id), Conn: f.Conn.Peer(), Clock: &seattest.Clock{}, Log: &seattest.Records{}, ended: make(chan struct{}),
	}
	cfg := nodeconfig.Default()
	cfg.Node.ID, cfg.Node.Roles = id, []string{events.RoleSeats, "workers"}
	cfg.Stream.Prefix = seattest.Prefix
	cfg.Coordination = nodeconfig.CoordinationSection{Type: nodeconfig.CoordinationEmbeddedKV, LeaseTTLSeconds: int(f.TTL / time.Second)}
	next := n.Self
	g := node.Given{
		Config: cfg, Log: n.Log.Logger(), Now: n.Clock.Now, Store: n.Conn, Bus: n.Conn,
		Mint: func() (events.Incarnation, error) { // the first is the node's own
			self := next
			next = f.Boot(id)
			return self, nil
		},
	}
	change(n, &g)
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	n.stop = stop
	go func() {
		defer close(n.ended)
		n.err = n.run(running, g)
	}()
	return n
}

func (n *Node) run(ctx context.Context, g node.Given) error {
	views, err := badgerstore.OpenMemory(badgerstore.Options{Fleet: seattest.Prefix, Logger: g.Log})
	if err != nil {
		return err
	}
	defer func() {
		_ = views.Close()
		n.Conn.Faults.Settle()
		_ = n.Conn.Close()
	}()
	g.Views = views
	up, err := node.Assemble(ctx, g)
	if err != nil && ctx.Err() != nil {
		return nil // told to stop while it started
	}
	if err != nil {
		return err
	}
	n.up.Store(up)
	return up.Run(ctx)
}

// Up is the node once it is assembled, nil before.
func (n *Node) Up() *node.Node { return n.up.Load() }

// Held lists the seats that the node runs.
func (n *Node) Held() []string {
	if up := n.Up(); up != nil {
		return up.Host().Held()
	}
	return nil
}

// Ended is closed once nothing of the node is left.
func (n *Node) Ended() <-chan struct{} { return n.ended }

// Stop drains the node, as SIGTERM does, and returns what it ended with.
func (n *Node) Stop() error {
	n.stop()
	<-n.ended
	return n.err
}

// Kill ends the node as SIGKILL does: nothing of it reaches the log any more. What is left
// of it in this process ends by itself.
func (n *Node) Kill() {
	n.Conn.Faults.CutOff(true)
	n.stop()
}
