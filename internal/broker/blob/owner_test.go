package blob_test

import (
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
)

func TestABlobCountsForItsOwnerUntilItGoes(t *testing.T) {
	inMemory(t, func(t *testing.T, s *blob.Store, _ *broker.Memory) {
		const owner = "address:desk:a.*>"
		ctx, elsewhere, session := t.Context(), adas, adas
		elsewhere.Seat, session.Kind = "other", blob.Sessions
		put := func(owner string, g blob.Group, name string, size int) {
			check(t, s.Put(ctx, g, name, noise(1, size)))
			check(t, s.Charge(ctx, owner, g, name, int64(size)))
		}
		expectUse := func(name string, own int64, has bool) {
			t.Helper()
			want := blob.Use{All: used(t, s), Own: own, Has: has}
			if got, err := s.UseBy(ctx, owner, adas, name); err != nil || got != want {
				t.Errorf("asked about %q: got %+v, %v; want %+v", name, got, err, want)
			}
		}
		for i := range 8 {
			put(owner, adas, fmt.Sprint(i), 10)
		}
		put(owner, adas, "0", 10) // a repeat
		put(owner, elsewhere, "new", 100)
		put(owner, session, "new", 1000)
		put("somebody else", adas, "his", 10_000)
		for i := range 8 { // the charges come in any order
			expectUse(fmt.Sprint(i), 180, true)
		}
		expectUse("new", 180, false)
		expectUse("his", 180, false)

		check(t, s.Delete(ctx, adas, "0"))
		expectUse("0", 170, false)
		check(t, s.Remove(ctx, elsewhere))
		expectUse("1", 70, true)
		check(t, s.Erase(ctx, adas))
		expectUse("1", 0, false)
	})
}
