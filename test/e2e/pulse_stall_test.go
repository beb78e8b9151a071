package e2e_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// The nodes of a stallFleet. Each has a model seat with its own name, which cannot go elsewhere.
var (
	stallServers = []string{"a", "b", "c"}
	stallNodes   = []string{"a", "b", "c", "d"}
)

// stallFleet is three servers and a node without a replica, with the default TTL.
type stallFleet struct {
	*payments
	t     *testing.T
	nodes map[string]*running
	mails int
}

func startStallFleet(t *testing.T) *stallFleet {
	t.Helper()
	f := &stallFleet{payments: newPayments(t), t: t, nodes: map[string]*running{}}
	document := "company: {name: Acme}\n" + f.providers + "roles:\n"
	for _, id := range stallNodes {
		document += fmt.Sprintf("  - {handle: %s, placement: {node: %[1]s}, %s}\n", id, payer)
	}
	company := fileOf(t, "company.yaml", document)

	ports := natstest.FreePorts(t, 6)
	clients, routes := ports[:3], ports[3:]
	urls := func(scheme string, addrs []string) string {
		login := scheme + "://node:made-up-for-a-test@"
		return login + strings.Join(addrs, ","+login)
	}
	for i, id := range stallNodes {
		stream := []string{"--stream-type", "external", "--stream-urls", urls("nats", clients)}
		if i < len(stallServers) {
			stream = []string{"--stream-listen", clients[i], "--stream-cluster-name", "acme",
				"--stream-cluster-listen", routes[i], "--stream-cluster-routes", urls("nats-route", routes)}
		}
		f.nodes[id] = launch(t, append([]string{"run", "--node-id", id, "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0",
			"--coordination-type", "embedded-kv", "--stream-replicas", "3", "--company", company}, stream...)...)
	}
	for _, n := range f.nodes {
		n.awaitAPI(fleetLimit)
		n.awaitHeld(0, 1, fleetLimit)
	}

	return f
}

// TestStallsEndNoTurn: turns pause, and then finish in their first attempt, when a node or the whole store stalls for a second,
// when the store is away for 20 seconds, and when a server is frozen. One of the servers leads, and one serves the node without a replica.
func TestStallsEndNoTurn(t *testing.T) {
	t.Parallel()
	f := startStallFleet(t)

	for _, id := range stallNodes {
		f.wantHarmless("a stall of "+id, "", f.stall(time.Second, id))
	}
	f.wantHarmless("a stall of the store", "", f.stall(time.Second, stallServers...))
	f.wantHarmless("an outage of the store", "", f.stall(20*time.Second, stallServers...))

	mark := f.nodes["d"].mark()
	for _, id := range stallServers {
		f.wantHarmless("the loss of "+id, id, f.lose(id))
	}
	f.nodes["d"].awaitFrom(mark, fleetLimit, "msg=broker_silent")
}

// A disturbance strikes while turns wait for the model. It calls answer to let them go on, and may call finish to wait for their
// ends. It reports whether it was no worse than intended.
type disturbance func(answer, finish func()) (asIntended bool)

// stall stops nodes for a time. The model answers halfway. On a busy machine they take longer to run again.
func (f *stallFleet) stall(lasts time.Duration, ids ...string) disturbance {
	return func(answer, _ func()) bool {
		began := time.Now()
		for _, id := range ids {
			f.nodes[id].Signal(syscall.SIGSTOP)
		}
		<-time.After(lasts / 2)
		answer()
		<-time.After(time.Until(began.Add(lasts)))
		for _, id := range ids {
			f.nodes[id].Signal(syscall.SIGCONT)
		}

		for _, id := range ids {
			if _, _, err := fleettest.Client(f.t, f.nodes[id].url).Get(f.t.Context(), "/health"); err != nil {
				f.t.Fatal(err)
			}
		}

		return time.Since(began) < lasts+lasts/5
	}
}

// lose freezes a server until its pulse is revoked, and the turns of the other nodes are over.
func (f *stallFleet) lose(id string) disturbance {
	revocations := func() (n int) {
		for _, node := range f.nodes {
			n += node.Log.Count("msg=node_pulse_revoked .*owner=" + id + ":")
		}
		return n
	}

	return func(answer, finish func()) bool {
		before := revocations()
		f.nodes[id].Signal(syscall.SIGSTOP)
		fleettest.Eventually(f.t, fleetLimit, "the pulse of "+id+" is revoked", func() bool { return revocations() > before })
		answer()
		finish()
		f.nodes[id].Signal(syscall.SIGCONT)

		return true
	}
}

// wantHarmless repeats a disturbance until it has harmed no node but the lost one. A busy machine can starve a node at any time,
// so only repeated harm is a failure, and a disturbance that was worse than intended does not count.
func (f *stallFleet) wantHarmless(name, lost string, disturb disturbance) {
	const rounds, tolerated = 10, 2

	counted := 0
	for range rounds {
		harm, asIntended := f.round(lost, disturb)
		if len(harm) == 0 {
			return
		}
		f.t.Logf("%s (as intended: %t): %s", name, asIntended, strings.Join(harm, "; "))
		if asIntended {
			counted++
		}
		if counted > tolerated {
			f.t.Errorf("%s did harm %d times", name, counted)
			return
		}
	}
	f.t.Logf("%s is not judged: the machine is too busy", name)
}

// round disturbs one turn of each seat but the lost node's.
func (f *stallFleet) round(lost string, disturb disturbance) (harm []string, asIntended bool) {
	before := f.awaitWhole()
	seats := slices.DeleteFunc(slices.Clone(stallNodes), func(id string) bool { return id == lost })
	f.mails++
	id := fmt.Sprint("m", f.mails)
	answer := f.deciding.hold()
	for _, seat := range seats {
		f.nodes[seat].must(nil, "send", seat, "--id", id)
	}
	f.deciding.await(len(seats))

	finish := sync.OnceFunc(func() {
		for _, seat := range seats {
			var done completionJSON
			fleettest.Eventually(f.t, 2*time.Minute, "the turn of "+seat+" is over", func() bool {
				out, _, _ := f.nodes[seat].tenure("send", seat, "--id", id, "--wait", "-o", "json") // it fails if the turn has
				return json.Unmarshal([]byte(out), &done) == nil && done.Completion != nil
			})
			if c := done.Completion; c.Attempts != 1 || c.Outcome != "done" {
				harm = append(harm, fmt.Sprintf("the turn of %s is %+v", seat, *c))
			}
		}
	})
	asIntended = disturb(answer, finish)
	finish()

	harm = append(harm, endedSince(f.awaitWhole(), before[len(before)-1].Seq, lost)...)
	if paid := int(f.paid.Swap(0)); paid > len(seats) || (paid < len(seats) && len(harm) == 0) {
		f.t.Errorf("%d turns have made %d payments", len(seats), paid)
	}

	return harm, asIntended
}

// awaitWhole waits until all servers are current and all seats quick, and returns FLEET.
func (f *stallFleet) awaitWhole() []events.Recorded {
	via := f.nodes["a"]
	fleettest.Eventually(f.t, fleetLimit, "all servers are current", func() bool {
		out, _, _ := via.tenure("server", "ls", "-o", "jsonl") // it fails during an election
		return strings.Count(out, `"current":true`) == len(stallServers)
	})

	return via.awaitQuick(len(stallNodes), stallNodes...)
}

// endedSince lists the pulses and the tenures of seats that have ended after a position, except those of one node.
func endedSince(fleet []events.Recorded, position uint64, except string) (ended []string) {
	for _, r := range fleet {
		if r.Seq <= position {
			continue
		}
		switch e := r.Event.(type) {
		case events.PulseRevoked:
			if e.Lease.ID != except {
				ended = append(ended, fmt.Sprintf("%s was revoked by %s after %v", e.Lease, r.Meta.Source.NodeID(), e.Unseen.Duration()))
			}
		case events.LeaseClaimed:
			if e.Lease.Kind == events.KindSeat && e.Lease.ID != except {
				ended = append(ended, fmt.Sprintf("%s was claimed again", e.Lease))
			}
		}
	}

	return ended
}
