package admin_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/node/admin"
)

func TestLeaseAboveTheFleetsIsNotApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, 15*time.Second)
		o := admin.Operator{Deps: admin.Deps{Store: f.Conn, Shell: f.Op, Now: clock.FromTime}}
		got, err := o.Apply(t.Context(), operation.Act{Actor: "ann"}, "company: {name: Acme}\nroles: [{handle: dev, runner: {echo: {}}, lease_ttl: 16s}]", nil, false)
		if err != nil || len(got.Problems) != 1 || !strings.Contains(got.Problems[0].Message, "fleet's lease TTL of 15s") {
			t.Errorf("got %+v, %v", got, err)
		}
	})
}
