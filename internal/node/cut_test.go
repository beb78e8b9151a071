package node_test

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections"
)

// lastRenewal is when the process last sent a claim or a renewal of the seat that
// the log has: the shell stamps it right before.
func lastRenewal(all []events.Recorded, handle string) (sent time.Time) {
	for _, r := range all {
		switch e := r.Event.(type) {
		case events.LeaseClaimed:
			if e.Lease == events.SeatLease(handle) {
				sent = r.Meta.Time
			}
		case events.LeaseRenewed:
			if e.Lease == events.SeatLease(handle) {
				sent = r.Meta.Time
			}
		}
	}
	return sent
}

// TestCase9PacketsSwallowed: the network between the holder and its broker
// swallows every byte and refuses none, in the middle of a turn that makes one
// call after the other and while mail comes for another of its seats. No turn is
// started later than a heartbeat after the sending of the last renewal that
// stands, and no call is let through later than the TTL after it; the peer has
// the seats then, and the history audits clean (case 9, A1, A3, F2).
//
// It is not parallel: its broker and nodes share the scheduler with the package's other
// tests, and those in virtual time compute so much that no lease of three seconds holds.
func TestCase9PacketsSwallowed(t *testing.T) {
	const ttl = nodeconfig.MinTTLSeconds * time.Second
	brokers := natstest.R1(t)
	url := brokers.Server(0).NodeURL()
	network, through := newSwallower(t, url)
	dir := fleettest.AgentDir(t)
	doc, err := os.ReadFile(fleettest.Gated(t, "busy", dir))
	if err != nil {
		t.Fatal(err)
	}
	start := func(id, url string, doc []byte) *hosted {
		cfg := lapsing(hostedConfig(t, id, url))
		cfg.Confine.Except = []string{"worker"} // it writes its notes to dir

		return hostNode(t, cfg, doc)
	}
	holder := start("holder", through, doc)
	fleettest.Eventually(t, 20*time.Second, "both seats are held", func() bool { return holder.held() == 2 })
	op := fleettest.Outsider(brokers.Store(0))
	if err := post(t.Context(), op, "worker", "job-1"); err != nil {
		t.Fatal(err)
	}
	fleettest.AwaitNote(t, dir, "worker called")

	network.lose(true)
	for i := range 40 { // mail for two TTLs
		if err := post(t.Context(), op, "sink", fmt.Sprintf("m-%d", i)); err != nil {
			t.Fatal(err)
		}
		<-time.After(ttl / 20)
	}
	all := fleettest.History(t, brokers.Store(0), events.StreamFleet) // the peer's renewals replace those of the holder
	fleettest.Calm(t, dir)
	peer := start("peer", url, nil)
	fleettest.Eventually(t, 20*time.Second, "the peer holds both seats", func() bool { return peer.held() == 2 })
	sent := map[string]time.Time{"worker": lastRenewal(all, "worker"), "sink": lastRenewal(all, "sink")}

	lines, _ := holder.logs.From(0)
	for _, line := range lines {
		if m := regexp.MustCompile(`msg=turn_started seat=(\S+) `).FindStringSubmatch(line); m != nil {
			if late := fleettest.TimeOf(t, line).Sub(sent[m[1]]); late > ttl/3 {
				t.Errorf("a turn on %s started %v after the last good renewal was sent", m[1], late)
			}
		}
	}
	last := time.Time{}
	for _, m := range regexp.MustCompile(`worker called epoch \d+ at (\d+)`).FindAllStringSubmatch(fleettest.Notes(t, dir), -1) {
		nanos, err := strconv.ParseInt(m[1], 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		last = time.Unix(0, nanos)
	}
	late := last.Sub(sent["worker"])
	t.Logf("the last call that was let through was made %v after the last good renewal was sent", late)
	if late > ttl {
		t.Errorf("a call that was made %v after the last good renewal was sent was let through", late)
	}
	if late < ttl/3 {
		t.Errorf("the turn in flight was cut short %v after the last good renewal, it has %v", late, ttl)
	}
	network.breakAll()
	network.lose(false)
	fleettest.Audit(t, peer.client(t))
}

// page is what the node's API answers under that path.
func (h *hosted) page(t *testing.T, path string) string {
	t.Helper()
	_, page, err := h.client(t).Get(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// TestCutOffNodeTellsOfNobody: a node that the network cut off hears of no renewal,
// and says of its peer, which goes on renewing, and of itself, that it cannot tell.
// The peer says that it is gone, since nothing of it comes where all others do (L8).
func TestCutOffNodeTellsOfNobody(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		cut, peer := boot(t, f, "cut", fleettest.Echoes(1, ""), nil), boot(t, f, "peer", nil, nil)
		ofCut, ofPeer := cut.Deps().Leases, peer.Deps().Leases
		fleettest.Eventually(t, 20*time.Second, "both see each other", func() bool {
			return ofCut.Liveness(peer.Shell().Self()) == events.Live && ofPeer.Liveness(cut.Shell().Self()) == events.Live
		})

		cut.twin.Conn.Faults.CutOff(true)
		fleettest.Eventually(t, 20*time.Second, "the peer says that it is gone", func() bool { return ofPeer.Liveness(cut.Shell().Self()) == events.Lapsed })
		fleettest.Eventually(t, 20*time.Second, "the node cannot tell of its peer", func() bool {
			_, here := cut.Host().Presence()
			return !here && ofCut.Liveness(peer.Shell().Self()) == events.LivenessUnknown
		})
		if l := ofCut.Liveness(cut.Shell().Self()); l != events.LivenessUnknown {
			t.Errorf("of itself it says %v", l)
		}
		copies := cut.Deps().Views
		fleettest.Eventually(t, 20*time.Second, "the node cannot tell whether its view is level with the log", func() bool {
			c := copies.Copy(events.StreamFleet)
			return c.State == projections.CopyUnknown && !c.LagKnown
		})
		if text := cut.page(t, "/metrics"); !strings.Contains(text, `tenure_projection_state{state="unknown",stream="fleet"} 1`) ||
			strings.Contains(text, `tenure_projection_lag_events{stream="fleet"}`) {
			t.Errorf("its metrics tell otherwise:\n%s", text)
		}
		newcomer := operation.CordonNode{Node: "newcomer", On: true}
		if _, err := cut.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "not yet"}, newcomer); !errors.Is(err, events.ErrUnavailable) {
			t.Errorf("a node that may have come meanwhile: got %v", err)
		}
		if l := ofPeer.Liveness(peer.Shell().Self()); l != events.Live {
			t.Errorf("the peer says %v of itself", l)
		}
		cut.twin.Conn.Faults.CutOff(false)
		fleettest.Eventually(t, 20*time.Second, "both see each other again", func() bool {
			return ofCut.Liveness(peer.Shell().Self()) == events.Live && ofPeer.Liveness(cut.Shell().Self()) == events.Live &&
				copies.Copy(events.StreamFleet).State == projections.CopyCurrent
		})
	})
}
