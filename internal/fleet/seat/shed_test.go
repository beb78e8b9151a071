package seat_test

import (
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// No turn starts between the decision to shed and the pass that releases the seats (D2).
func TestWithdrawnNodeAdmitsNoTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		a := holding(t, f, seattest.Config{ID: "a"})
		a.Host.Wake() // uses up this interval's early pass
		synctest.Wait()
		for _, withdrawn := range []bool{true, false} {
			a.Host.SetPosture(map[bool]string{true: "shed"}[withdrawn], withdrawn)
			synctest.Wait()
			if held := a.Host.Held(); len(held) != 1 || admitted(a, "dev") == withdrawn {
				t.Errorf("withdrawn: %t, held: %v, admitted: %t", withdrawn, held, admitted(a, "dev"))
			}
		}
	})
}
