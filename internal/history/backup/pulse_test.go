package backup_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/node"
)

const quickSeats = `company: {name: Acme}
roles:
  - {handle: ping, runner: {exec: [agent]}, failover: quick}
  - {handle: pong, runner: {exec: [agent]}, failover: quick, placement: {node: b}}
`

// amongPeers makes a node one that has a pulse.
func amongPeers(g *node.Given) { g.Config.Stream.Type = nodeconfig.StreamExternal }

func (f *fleet) revoked(id string) bool {
	return slices.ContainsFunc(f.History(events.StreamFleet, f.Subjects.Tenure(events.PulseLease(id))), func(r events.Recorded) bool {
		_, is := r.Event.(events.PulseRevoked)
		return is
	})
}

// The fleet that was backed up may still run, and its pulses say nothing in the restored log.
func TestNoRevocationFreesARestoredSeat(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", quickSeats, amongPeers)
		f.start("b", "", amongPeers).Kill()
		f.Until(func() bool { return f.revoked("b") })
		g := f.restore(f.backup(), nil)

		began := time.Now()
		g.start("c", "", amongPeers)
		if took := time.Since(began); took < ttl || !g.revoked("a") {
			f.t.Errorf("ping was taken after %v; the restored pulse of a is revoked: %v", took, g.revoked("a"))
		}
		g.start("b", "", amongPeers)

		for _, seat := range []string{"ping", "pong"} {
			var claims []events.LeaseClaimed
			for _, r := range g.History(events.StreamFleet, g.Subjects.Tenure(events.SeatLease(seat))) {
				if claim, is := r.Event.(events.LeaseClaimed); is {
					claims = append(claims, claim)
				}
			}
			before, after := claims[len(claims)-2], claims[len(claims)-1]
			if before.Pulse == 0 || after.Over == nil || after.Over.Revoked != 0 {
				f.t.Errorf("%s: %+v was taken over by %+v", seat, before, after.Over)
			}
		}
		g.backup()
	})
}

func TestAnIdleFleetsBackupDoesNotGrowWithItsPulse(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", quickSeats, amongPeers)
		const perMinute = int(time.Minute / (events.PulseTTL / 4))
		for range 2 {
			f.Advance(3 * time.Minute)
			if kept := bytes.Count(gunzip(f.backup()), []byte(`"pulse-renewed"`)); kept == 0 || kept > perMinute+5 {
				f.t.Errorf("the backup has %d renewals of the pulse, want those of a minute at most", kept)
			}
		}
	})
}

func TestARestoreWaitsForNoPulse(t *testing.T) {
	bubble(t, func(f *fleet) {
		leveltest.Raise(f.t, f.Conn)
		must(f.Op.Claim(f.t.Context(), events.PulseLease("op"), commands.Claim{TTL: events.PulseTTL}, func(uint64) (time.Duration, bool) { return 0, false }))
		if wait := must(verified(f.backup()).Plan("acme", "r", 0, time.Now())).Wait(ttl); wait != 0 {
			f.t.Errorf("it waits for %v", wait)
		}
	})
}
