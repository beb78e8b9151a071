package integration_test

import (
	"crypto/rand"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/integration"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestPruneCutsOnlyPassesAndOnlyAtAClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, 15*time.Second)
		fleet := f.Conn.Stream(events.StreamFleet)
		store := func(e events.Event) {
			w, err := events.Encode(f.Subjects, events.Meta{ID: rand.Text(), Time: time.Now()}, e)
			if err == nil {
				_, err = fleet.Append(t.Context(), w)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		const owner = "a:00000000"
		pass, duty := events.ProvisionLease("accounts"), events.Lease{Kind: events.KindWorker, ID: "retention"}
		for _, lease := range []events.Lease{pass, duty} {
			for epoch := uint64(1); epoch <= 15; epoch++ {
				store(events.LeaseClaimed{Lease: lease, Epoch: epoch, Owner: owner, TTL: 3000})
				store(events.LeaseReleased{Lease: lease, Epoch: epoch, Owner: owner, Reason: events.ReasonDrain})
			}
			store(events.LeaseClaimed{Lease: lease, Epoch: 16, Owner: owner, TTL: 3000})
		}
		if err := integration.Prune(t.Context(), fleet, f.Subjects); err != nil {
			t.Fatal(err)
		}
		counts, err := fleet.Subjects(t.Context(), "acme.fleet.>")
		if err != nil || counts[f.Subjects.Tenure(pass)] != 21 || counts[f.Subjects.Tenure(duty)] != 31 {
			t.Errorf("%v are left (%v), want 21 events of the passes and all 31 of the duty", counts, err)
		}
	})
}
