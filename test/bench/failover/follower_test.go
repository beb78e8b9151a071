package main

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/test/bench/measure"
)

// TestHealthySeatsOutlastAFollower kills and freezes servers that lead no stream. The nodes gather the leaders themselves.
func TestHealthySeatsOutlastAFollower(t *testing.T) {
	const longest = 2 * time.Second
	n := trialNetwork(t)
	provider := must(n.serve(t.Context(), http.HandlerFunc(instantModel)))(t)
	f := trialFleet(t, n, company(provider, servers, "", ""))

	var healthy, lost []float64
	for i := range *faultCount {
		seats := must(awaitSpread(t.Context(), f, f.machines))(t)
		victim := followers(t, f)[i/2%2]
		fault := []fault{kill, freeze}[i%2]

		o := must(strikeNow(t.Context(), f, seats, victim, fault))(t)
		t.Logf("%s %s of %s: lost seat %.1f s, healthy seats %.2f s",
			time.Now().Format(time.TimeOnly), fault, victim.id, o.lost.Seconds(), o.healthy.Seconds())
		if o.healthy > longest || o.unanswered > 0 {
			t.Errorf("a healthy seat waited %v, and %d messages got no reply", o.healthy, o.unanswered)
		}

		healthy = append(healthy, o.healthy.Seconds())
		lost = append(lost, o.lost.Seconds())
	}

	t.Logf("healthy seats: median %.2f s, worst %.2f s; the lost seat: median %.1f s, worst %.1f s",
		measure.Median(healthy), slices.Max(healthy), measure.Median(lost), slices.Max(lost))
}

// followers waits until one server leads all streams, and returns the others.
func followers(t *testing.T, f fleet) (others []*machine) {
	t.Helper()
	err := poll.For(t.Context(), recovery, time.Second, func() error {
		byStream, err := f.leaders(t.Context())
		leaders := slices.Collect(maps.Values(byStream))
		others = slices.DeleteFunc(slices.Clone(f.machines), func(m *machine) bool { return slices.Contains(leaders, m.id) })
		if len(others) != servers-1 {
			return errors.Join(err, errors.New("the leaders are not gathered"))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return others
}
