package upgrade_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/fleet/upgrade"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func unseenFor(age time.Duration) commands.Unseen {
	return func(uint64) (time.Duration, bool) { return age, true }
}

func TestWhichLeasesStopAnUpgrade(t *testing.T) {
	const lock = "the lock of a data directory"
	presence := events.NodeLease("old")
	duty := events.Lease{Kind: events.KindWorker, ID: "retention"}

	for name, c := range map[string]struct {
		lease   events.Lease
		current bool // its holder runs this build
		fenced  bool
		fleet   upgrade.Fleet
		refused bool
	}{
		"a presence":                {lease: presence, fleet: upgrade.Fleet{Unseen: unseenFor(time.Second)}, refused: true},
		"a seat":                    {lease: events.SeatLease("x"), refused: true},
		"of unknown age":            {lease: presence, refused: true},
		"with another lock":         {lease: presence, fleet: upgrade.Fleet{DeadLocal: "another"}, refused: true},
		"with the lock, but a copy": {lease: presence, fleet: upgrade.Fleet{DeadLocal: lock, DeadOwners: new([]events.Incarnation)}, refused: true},

		"lapsed":             {lease: presence, fleet: upgrade.Fleet{Unseen: unseenFor(time.Hour)}},
		"a dead predecessor": {lease: presence, fleet: upgrade.Fleet{DeadLocal: lock}},
		"fenced":             {lease: presence, fenced: true},
		"a duty":             {lease: duty},
		"of this build":      {lease: presence, current: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := seattest.New(t, time.Minute)
				leveltest.Found(t, f.Conn, leveltest.OlderLevel)
				store := leveltest.Older(f.Conn)
				if c.current {
					store = f.Conn
				}

				holder := commands.New(broker.NewLog(store), f.Subjects, f.Boot("old"))
				held, err := holder.Claim(t.Context(), c.lease, commands.Claim{TTL: f.TTL, Protocol: seat.Protocol, Local: lock}, unseenFor(0))
				if err == nil && c.fenced {
					_, err = f.Op.Fence(t.Context(), c.lease, held.Epoch, "a restore", "ops")
				}
				if err != nil {
					t.Fatal(err)
				}

				fleet := c.fleet
				fleet.Store = f.Conn
				fleet.Shell = f.Op
				err = fleet.Prepare(t.Context())
				switch {
				case !c.refused && err != nil:
					t.Error(err)
				case c.refused && (!errcode.Is(err, errcode.OlderNode) || !strings.Contains(err.Error(), "by old:")):
					t.Errorf("got %v, want OLDER_NODE", err)
				}

				want := level.Max
				if c.refused {
					want = level.Floor
				}
				if first, err := fleet.First(t.Context()); err != nil || first != want {
					t.Errorf("a first revision would get level %d (%v), want %d", first, err, want)
				}
			})
		})
	}
}
