package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// darkFor lists how long each handoff that completed left its seat dark, by when
// the log stored its quiescing and its establishing, and how many there were of
// each seat. HandoffCompleted says the same, as finely as the log clock tells
// times apart.
func darkFor(all []events.Recorded) (dark []time.Duration, bySeat map[string]int) {
	bySeat = map[string]int{}
	quiesced, established := map[string]time.Time{}, map[string]time.Time{}
	for _, r := range all {
		switch e := r.Event.(type) {
		case events.HandoffQuiesced:
			quiesced[e.Handle] = r.At
		case events.SeatEstablished:
			established[e.Handle] = r.At
		case events.HandoffCompleted:
			dark = append(dark, established[e.Handle].Sub(quiesced[e.Handle]))
			bySeat[e.Handle]++
		}
	}
	return dark, bySeat
}

// drainRounds empties the first of two nodes so often, each time of its half of
// 20 seats, and lets it take its share again.
func drainRounds(tb testing.TB, nodes []*hosted, rounds int) {
	tb.Helper()
	for range rounds {
		if err := nodes[0].Host().Drain(tb.Context(), "ops@acme.example", nil); err != nil {
			tb.Fatal(err)
		}
		awaitShares(tb, 30*time.Second, nodes, 0, 20)
		if err := nodes[0].Host().Cordon(tb.Context(), false); err != nil {
			tb.Fatal(err)
		}
		awaitShares(tb, 30*time.Second, nodes, 10, 10)
	}
}

// TestDrainsUnderMail: a node that runs ten seats is drained again and again
// while mail flows to all of them. By what the log says no seat is dark for a
// second in 99 of 100 handoffs; each piece of mail is completed once, none needed
// a second attempt, since a handoff waits for the turn in flight, and the history
// audits clean (docs/design/leases.md, H4, D3).
func TestDrainsUnderMail(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rounds := fleettest.Times(2, 20)
		f := newFleet(t)
		nodes := []*hosted{boot(t, f, "a", fleettest.Echoes(20, ""), nil), boot(t, f, "b", nil, nil)}
		awaitShares(t, 30*time.Second, nodes, 10, 10)
		flow := nodes[1].flow(t, 20, 40*time.Millisecond)
		drainRounds(t, nodes, rounds)
		done := flow.answered(t, nodes[1], 30*time.Second)

		dark, bySeat := darkFor(f.History(events.StreamFleet))
		t.Logf("%d handoffs under %d mails: dark for p50 %v, p99 %v", len(dark), len(done), percentile(dark, 50), percentile(dark, 99))
		if want := rounds * 20; len(dark) < want {
			t.Errorf("%d handoffs completed, want %d: ten out and ten back in each round", len(dark), want)
		}
		if p99 := percentile(dark, 99); p99 >= time.Second {
			t.Errorf("p99 of the time in which a seat was dark is %v", p99)
		}
		for id, c := range done {
			if c.Attempts > 1 {
				t.Errorf("%s took %d attempts; its seat %s was handed over %d times, and no handoff may cost one", id, c.Attempts, c.Handle, bySeat[c.Handle])
			}
		}
		fleettest.Audit(t, nodes[1].client(t))
	})
}
