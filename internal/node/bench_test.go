package node_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// twoNodes are two nodes on one broker that share 20 seats.
func twoNodes(tb testing.TB) []*hosted {
	tb.Helper()
	url := natstest.R1(tb).Server(0).NodeURL()
	nodes := []*hosted{hostNode(tb, hostedConfig(tb, "a", url), fleettest.Echoes(20, ""))}
	nodes = append(nodes, hostNode(tb, hostedConfig(tb, "b", url), nil))
	awaitShares(tb, 30*time.Second, nodes, 10, 10)
	return nodes
}

// BenchmarkDrain empties a node of ten seats and lets it take its share again,
// under mail. Read the time in which a seat is dark as a multiple of one write to
// the same broker in the same run.
func BenchmarkDrain(b *testing.B) {
	nodes := twoNodes(b)
	flow := nodes[1].flow(b, 20, 40*time.Millisecond)
	for b.Loop() {
		drainRounds(b, nodes, 1)
	}
	b.StopTimer()
	flow.answered(b, nodes[1], time.Minute)
	dark, _ := darkFor(nodes[1].history(b, events.StreamFleet))
	write := percentile(flow.took, 50)
	b.ReportMetric(float64(percentile(dark, 50).Milliseconds()), "dark-p50-ms")
	b.ReportMetric(float64(percentile(dark, 99).Milliseconds()), "dark-p99-ms")
	b.ReportMetric(float64(percentile(dark, 50))/float64(write), "dark-p50/write")
	b.ReportMetric(0, "ns/op") // mostly the sweeps that are waited for
}

// spread lets a node take 2n seats and a second one join it, with the default
// timings, and returns both and how long it took until each had n.
func spread(b *testing.B, n int) (nodes []*hosted, took time.Duration) {
	b.Helper()
	url := natstest.R1(b).Server(0).NodeURL()
	cfg := func(id string) nodeconfig.Config {
		c := hostedConfig(b, id, url)
		c.Seat = nodeconfig.Default().Seat
		return c
	}
	nodes = []*hosted{hostNode(b, cfg("a"), fleettest.Echoes(2*n, ""))}
	awaitShares(b, 3*time.Minute, nodes, 2*n)
	nodes = append(nodes, hostNode(b, cfg("b"), nil))
	return nodes, awaitShares(b, 3*time.Minute, nodes, n, n)
}

// BenchmarkSpread lets a node join one that has twice its share.
func BenchmarkSpread(b *testing.B) {
	const seats = 200
	var took time.Duration
	var dark []time.Duration
	rounds := 0
	for b.Loop() {
		nodes, each := spread(b, seats)
		fresh, _ := darkFor(nodes[1].history(b, events.StreamFleet))
		took, dark, rounds = took+each, append(dark, fresh...), rounds+1
		nodes[1].stop()
		nodes[0].stop()
	}
	b.ReportMetric(float64(seats*rounds)/took.Seconds(), "seats/s")
	b.ReportMetric(float64(percentile(dark, 50).Milliseconds()), "dark-p50-ms")
	b.ReportMetric(float64(percentile(dark, 99).Milliseconds()), "dark-p99-ms")
	b.ReportMetric(0, "ns/op")
}
