package backup_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestARestoreMarksThePositionsInMailboxes(t *testing.T) {
	bubble(t, func(f *fleet) {
		ctx := f.t.Context()
		old := func(uint64) (time.Duration, bool) { return time.Hour, true }
		f.start("a", twoSeats)
		f.stop()
		shell := commands.New(seattest.NewLog(f.Conn), f.Subjects, f.Boot("b"))
		shell.Observe(events.CompanyApplied{Level: level.Three})
		held := must(shell.Claim(ctx, events.SeatLease("ping"), commands.Claim{TTL: ttl, Protocol: 4}, old))
		f.check(shell.RecordEmailRead(ctx, held, events.EmailRead{Account: "a", Server: "s", UID: 7}))
		file := f.backup()
		f.Advance(time.Hour)
		to, _ := f.restoreLater(verified(file), file, nil)
		if got := must(to.Op.LastEmailRead(ctx, "ping")); got.UID != 7 || got.LostUntil != time.Now().Unix() || !verified(file).ReadsEmail {
			f.t.Errorf("the position is %+v", got)
		}

		// Of two restores the later time counts, since the seat has read nothing between them.
		first, again := time.Now(), to.backup()
		f.Advance(time.Hour)
		for stoppedAt, want := range map[time.Time]time.Time{first.Add(time.Minute): first.Add(time.Minute), first.Add(-time.Minute): first} {
			plan, next := must(verified(again).Plan(seattest.Prefix, "test", 0, time.Now())), newFleet(f.t, ttl)
			plan.StoppedAt = stoppedAt
			f.check(plan.Load(ctx, bytes.NewReader(again), next.Conn, ""))
			if got := must(next.Op.LastEmailRead(ctx, "ping")).LostUntil; got != want.Unix() {
				f.t.Errorf("stopped at %d, messages are parked until %d, want %d", stoppedAt.Unix(), got, want.Unix())
			}
		}
	})
}
