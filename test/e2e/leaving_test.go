package e2e_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestRefusedMidMove: a seat that is on its way is not moved, given back or moved
// again until it has arrived; a node that takes no seats is no target; and a node
// whose file names another lease TTL than its fleet has takes the fleet's and says
// so (docs/design/leases.md, P6, L7).
func TestRefusedMidMove(t *testing.T) {
	t.Parallel()
	dir, url := fleettest.AgentDir(t), externalBroker(t)
	company := fleettest.Gated(t, "gate", dir)
	a := startFleetNode(t, "a", url, company)
	a.awaitHeld(0, 2, startLimit)
	a.must(nil, "send", "worker", "--id", "job-1")
	fleettest.AwaitNote(t, dir, "worker started")
	b := startNode(t, "run", "--node-id", "b", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0",
		"--stream-type", "external", "--stream-urls", url, "--coordination-type", "embedded-kv",
		"--coordination-lease-ttl-seconds", "7", "--seat-sweep-interval", "1s")
	b.await(startLimit, `msg=lease_ttl_adopted fleet=45s file=7s`)
	b.await(startLimit, `msg=seat_attached .*seat=sink`) // its share; worker's turn is not over
	p := &pair{t: t, nodes: map[string]*running{"a": a, "b": b}}
	b.must(nil, "node", "cordon", "b", "--reason", "test")
	p.refused("NOT_ELIGIBLE", "seat", "move", "worker", "--to", "b", "--reason", "cordoned")
	b.must(nil, "node", "uncordon", "b", "--reason", "test")

	mark, drained := b.mark(), make(chan struct{})
	go func() {
		defer close(drained)
		b.tenure("node", "drain", "a", "--deadline", "60s", "--reason", "test")
	}()
	a.await(startLimit, `msg=seat_handoff_requested .*seat=worker`)
	for _, again := range [][]string{{"seat", "move", "worker", "--to", "b"}, {"seat", "release", "worker"}} {
		p.refused("MOVING", append(again, "--reason", "again")...)
	}
	fleettest.OpenGate(t, dir, 1)
	b.awaitFrom(mark, startLimit, `msg=seat_attached .*seat=worker`)
	<-drained
	b.must(nil, "audit")
}

// TestThreeSignals: told to stop, a node waits for the turn in flight; told again
// it gives the turn up, and ends well if the program goes; told a third time, while a
// program still does not go, it ends there and then, with an exit code of its own, and
// nothing of it stays behind (H7).
func TestThreeSignals(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		program, note string
		told          []string
		code          int
	}{
		{"gate", "worker started", []string{"node_stopping", "node_stopping_at_once"}, exitcode.Fine},
		{"stubborn", "worker stays", []string{"node_stopping", "node_stopping_at_once", "node_stopped_by_force"}, exitcode.Forced},
	} {
		t.Run(c.program, func(t *testing.T) {
			t.Parallel()
			dir := fleettest.AgentDir(t)
			node := startFleetNode(t, "a", externalBroker(t), fleettest.Gated(t, c.program, dir))
			node.awaitHeld(0, 2, startLimit)
			node.must(nil, "send", "worker", "--id", "job-1")
			fleettest.AwaitNote(t, dir, c.note)
			for _, told := range c.told {
				node.signalAgain()
				node.await(30*time.Second, `msg=`+told+`( |$)`)
			}
			if code := node.ExitCode(); code != c.code {
				t.Errorf("exit code %d, want %d", code, c.code)
			}
			if strings.Contains(fleettest.Notes(t, dir), "done") {
				t.Errorf("the turn went on:\n%s", fleettest.Notes(t, dir))
			}
		})
	}
}
