package trialsite

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// A Node is one server. Its process belongs to the test's goroutine. Its other fields never change.
type Node struct {
	*launcher.Process
	ID, Addr string
	Admin    *client.Client
	flags    []string
}

// NodeOptions are what differs between the nodes of different trials.
type NodeOptions struct {
	AdminToken string
	Settings   string   // further lines of the node file
	Flags      []string // further flags of `tenure run`
}

const nodeFile = `node: {id: %[1]s}
data_dir: data/%[1]s
api: {listen: %q, tokens: tokens}
stream: %s
coordination: {type: embedded-kv, lease_ttl_seconds: 15}
logging: {level: warn}
`

// StartFleet starts three nodes, each with a replica of the event log, and returns when all are ready.
func (s Site) StartFleet(options NodeOptions) (nodes []*Node) {
	const clustered = `{replicas: 3, cluster: {name: trial, listen: %q, routes: ["nats-route://node:secret@%s"]}}`
	routes := s.FreeAddrs(3)
	for i, route := range routes {
		stream := fmt.Sprintf(clustered, route, strings.Join(routes, `", "nats-route://node:secret@`))
		n := s.NewNode(fmt.Sprint("node-", i+1), stream, options)
		nodes = append(nodes, n)
		s.Start(n)
	}
	s.AwaitReady(nodes...)

	return nodes
}

// NewNode writes the node file <id>.yaml, with stream as the value of that key. It does not start the node.
func (s Site) NewNode(id, stream string, options NodeOptions) *Node {
	addr := s.FreeAddrs(1)[0]
	s.Write(id+".yaml", fmt.Sprintf(nodeFile, id, addr, stream)+options.Settings)
	return &Node{ID: id, Addr: addr, Admin: s.Client(addr, options.AdminToken), flags: options.Flags}
}

// Client returns a client of a node's API, which is closed when the test ends.
func (s Site) Client(addr, token string) *client.Client {
	api, err := client.New(addr, 8*time.Second)
	s.Check(err)
	s.T.Cleanup(api.Close)
	api.Token = token

	return api
}

// Start gives the node a new process. The site must have the files company.yaml and tokens.
func (s Site) Start(n *Node) {
	args := append([]string{"run", "--config", n.ID + ".yaml", "--company", "company.yaml", "--seat-sweep-interval", "1s"}, n.flags...)
	n.Process = launcher.Run(s.T, s.Command(s.program, args...), 25)
}

// AwaitReady waits for the nodes. It restarts one that has ended because it stalled, as its supervisor would.
func (s Site) AwaitReady(nodes ...*Node) {
	const stalled = 75
	s.Until("all nodes are ready", func() error {
		for _, n := range nodes {
			if n.Ended() && n.ExitCode() == stalled {
				s.T.Logf("%s has ended because it stalled", n.ID)
				s.Start(n)
			}
			if n.Ended() {
				s.T.Fatalf("%s has ended: %v", n.ID, n.Err())
			}
			if !n.Admin.Ready(s.T.Context()) {
				return fmt.Errorf("%s is not ready", n.ID)
			}
		}

		return nil
	})
}

// Holder waits until one of the nodes holds a seat, and returns it.
func (s Site) Holder(nodes []*Node) *Node {
	var i int
	s.Until("a seat is held", func() error {
		i = slices.IndexFunc(nodes, s.HoldsSeat)
		if i < 0 {
			return errors.New("none is")
		}
		return nil
	})

	return nodes[i]
}

// HoldsSeat reports whether the node answers that it holds a seat.
func (s Site) HoldsSeat(n *Node) bool {
	var health struct{ Seats []string }
	_, body, err := n.Admin.Get(s.T.Context(), "/health")
	return err == nil && json.Unmarshal(body, &health) == nil && len(health.Seats) > 0
}
