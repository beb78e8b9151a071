package node_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections"
)

// gauge is the first value of a gauge or a counter that a scrape of the node gets, -1 if there is none.
func (h *hosted) gauge(t *testing.T, name string) float64 {
	t.Helper()
	families, err := h.Metrics.Gatherer().Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() == name {
			return f.GetMetric()[0].GetGauge().GetValue() + f.GetMetric()[0].GetCounter().GetValue()
		}
	}
	return -1
}

// ownServer is the log of a node that carries it: the connection stays when the other servers are gone.
type ownServer struct{ broker.Store }

func (ownServer) Connected() bool { return true }

// TestNotReadyWithoutQuorum: a node that carries the log, and is left alone with it, does not call the broker
// connected, and after a lease TTL it says what must run.
func TestNotReadyWithoutQuorum(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		n := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) { g.Store = ownServer{g.Store} })
		fleettest.Eventually(t, 30*time.Second, "the node is ready", func() bool { return len(n.NotReady()) == 0 })
		if got := n.gauge(t, "tenure_broker_connected"); got != 1 {
			t.Errorf("tenure_broker_connected is %v on a healthy node", got)
		}
		cutOff([]*hosted{n}, true)
		f.Advance(7 * time.Second)
		if got, why := n.gauge(t, "tenure_broker_connected"), n.NotReady(); got != 0 || len(why) > 0 {
			t.Errorf("after 7 s, as in an election, tenure_broker_connected is %v, and the node is not ready: %q", got, why)
		}
		f.Advance(f.TTL)
		if why := strings.Join(n.NotReady(), "; "); !strings.Contains(why, "the log does not answer: most of the servers") {
			t.Errorf("after a lease TTL the node is not ready because %q", why)
		}
	})
}

// TestNotReadyOnceTheStoreStopped: a node whose own broker refuses writes to some streams is not ready, although
// the stream of the leases answers.
func TestNotReadyOnceTheStoreStopped(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var stopped atomic.Bool
		n := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), func(g *node.Given) { g.StoreStopped = stopped.Load })
		fleettest.Eventually(t, 30*time.Second, "the node is ready", func() bool { return len(n.NotReady()) == 0 })
		stopped.Store(true)
		if got, why := n.gauge(t, "tenure_broker_store_stopped"), strings.Join(n.NotReady(), "; "); got != 1 || !strings.Contains(why, "then restart the node") {
			t.Errorf("tenure_broker_store_stopped is %v, and the node is not ready because %q", got, why)
		}
	})
}

// appendUnknown writes an event to FLEET that only a newer build can read.
func appendUnknown(t *testing.T, store broker.Store) {
	t.Helper()
	w, err := events.Encode(store.Subjects(), events.Meta{ID: "x", Source: "b:0000000b", Time: time.Now()}, events.SeatResumed{Handle: "w0", By: "ops", Reason: "x"})
	if err != nil {
		t.Fatal(err)
	}
	w.Header["ce-type"] = []string{"seat-of-a-newer-build"}
	if _, err := store.Stream(events.StreamFleet).Append(t.Context(), w); err != nil {
		t.Fatal(err)
	}
}

// TestNotReadyOutOfService: a node that was ready is not while its read model is out of
// service, here by an event that only a newer build can read, and it says which.
func TestNotReadyOutOfService(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil)
		fleettest.Eventually(t, 30*time.Second, "the node is ready", func() bool { return len(n.NotReady()) == 0 })
		appendUnknown(t, n.Store)
		fleettest.Eventually(t, 30*time.Second, "the node says that it is not ready", func() bool {
			return strings.Contains(strings.Join(n.NotReady(), "; "), "the read model of FLEET is out of service")
		})
	})
}

// TestNotReadySaysWhy: /ready itself says of a copy that only needs time how far it is, as the node's log has
// nothing of that. Errors are there: /ready is open to strangers, and does not tell them which seats there are.
func TestNotReadySaysWhy(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]projections.Copy{
		"the read model of FLEET is rebuilding: the log was not read up to its end yet": {
			Stream: events.StreamFleet, State: projections.CopyRebuilding, Why: projections.StillReading,
		},
		"the read model of WORK is rebuilding: the log was not read up to its end yet, 1200 events left": {
			Stream: events.StreamWork, State: projections.CopyRebuilding, Why: projections.StillReading, Lag: 1200, LagKnown: true,
		},
		"the read model of FLEET is out of service: the node's log says why": {
			Stream: events.StreamFleet, State: projections.CopyOutOfService, Why: (&events.DecodeError{Subject: "fleet.host.ada"}).Error(),
		},
	} {
		if got := node.NotServed(c); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestCase19RolledBackBuild: a build that is started where a newer one has worked takes no seat, and says which
// event it cannot read and what to do. See badgerstore: TestUnfitStoreIsRebuilt for what the newer one had read.
func TestCase19RolledBackBuild(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		newer := boot(t, f, "a", fleettest.Echoes(3, ""), nil)
		awaitShares(t, time.Minute, []*hosted{newer}, 3)
		appendUnknown(t, newer.Store)
		newer.stop()
		older := boot(t, f, "a", fleettest.Echoes(3, ""), nil)
		f.Advance(3 * f.TTL)
		if older.logs.Count("msg=(seat|duty)_claimed") > 0 {
			t.Error("it claimed what it cannot judge")
		}
		if older.logs.Count(`"seat-of-a-newer-build.*run a build at least as new`) == 0 {
			t.Error("its log does not say what it cannot read, and what to do")
		}
	})
}
