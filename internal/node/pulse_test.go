package node_test

import (
	"bytes"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

func TestOnlyTheQuickRolesOfAFleetRestOnAPulse(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		keys, coordination, listen string
		quick                      bool
	}{
		"a fleet":                {"", nodeconfig.CoordinationEmbeddedKV, "127.0.0.1:4222", true},
		"a patient role":         {"failover: patient, ", nodeconfig.CoordinationEmbeddedKV, "127.0.0.1:4222", false},
		"a node that none joins": {"lease_ttl: 6s, ", nodeconfig.CoordinationEmbeddedKV, "", false},
		"a node that takes mail": {"", nodeconfig.CoordinationLocal, "127.0.0.1:4222", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFleet(t)
			doc := bytes.ReplaceAll(fleettest.Echoes(1, ""), []byte("runner:"), []byte(c.keys+"runner:"))
			h := boot(t, f, "a", doc, func(g *node.Given) {
				g.Config.Coordination.Type = c.coordination
				g.Config.Stream.Listen = c.listen
			})
			awaitShares(t, 30*time.Second, []*hosted{h}, 1)

			if claim := f.Tenures(fleettest.SeatName(0))[0]; (claim.Pulse != 0) != c.quick || claim.TTL.Duration() != f.TTL {
				t.Errorf("%s: the claim is %+v", name, claim)
			}
		})
	}
}

func TestAReaderIsRefusedAtOnceWhileThePulseIsStale(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		h := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) {
			g.Config.Coordination.Type = nodeconfig.CoordinationEmbeddedKV
			g.Config.Stream.Listen = "127.0.0.1:4222"
		})
		awaitShares(t, 30*time.Second, []*hosted{h}, 1)
		handle := fleettest.SeatName(0)
		if err := h.Holds(handle, 1); err != nil {
			t.Fatalf("under a fresh pulse: %v", err)
		}

		cutOff([]*hosted{h}, true)
		f.Advance(2 * time.Second)
		began := time.Now()
		if err := h.Holds(handle, 1); !errors.As(err, new(*seat.NotHeldError)) || time.Since(began) > 0 {
			t.Errorf("under a stale pulse, after %v: %v", time.Since(began), err)
		}

		cutOff([]*hosted{h}, false)
		f.Until(func() bool { return h.Holds(handle, 1) == nil })
	})
}

func TestTheServiceOfAQuickSeatWaitsFiveSecondsForASign(t *testing.T) {
	var told atomic.Int64
	agent := func(t *servicetest.Turn) {
		told.Store(int64(t.TTL))
		echoes(t)
	}

	atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
		d.say("hello")
		if got := time.Duration(told.Load()); got != 5*time.Second {
			t.Errorf("lease_ttl_ms is %v", got)
		}
	}, "concurrency: 20", "lease_ttl: 12s")
}
