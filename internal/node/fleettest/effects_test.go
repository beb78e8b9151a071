package fleettest_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

func TestEffectsLeaveOutAnUnfinishedLine(t *testing.T) {
	t.Parallel()

	work := fleettest.NewEffects(t, fleettest.EffectScript)
	work.Write("effects", `{"seat":"dev"}`+"\n"+`{"seat":"o`)

	if got := work.InOrder(); len(got) != 1 || got[0].Seat != "dev" {
		t.Errorf("got %+v, want only the effect of dev", got)
	}
}
