package memory_test

import (
	"errors"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// withTotal runs a test on a seat whose total is 40. The memory's log has the tenure's takeover at that position.
func withTotal(t *testing.T, test func(t *testing.T, f *seattest.Fleet, a *desk, takeover uint64)) {
	t.Helper()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		leveltest.Raise(t, f.Conn)
		a := deskOf(t, f, "a").up()
		takeover := uint64(len(f.History(events.StreamMemories)))
		if err := a.charges(1, events.CallMade); err != nil {
			t.Fatal(err)
		}
		test(t, f, a, takeover)
	})
}

func TestARefundDoesNotBringBackAnErasedCall(t *testing.T) {
	t.Parallel()
	withTotal(t, func(t *testing.T, f *seattest.Fleet, a *desk, _ uint64) {
		run := a.attempt("r")
		c, err := a.Calling(t.Context(), run, refundOf(run, 1), false)
		if err != nil {
			t.Fatal(err)
		}
		eraseRows(t, f, "call.*")
		a.Called(t.Context(), run, events.CallReturned{OutsideCall: c, Outcome: events.CallRefused, Ended: time.Now()})
		if _, found, err := a.shell.Row(t.Context(), "dev", c.ID()); found || err != nil {
			t.Errorf("the call is in the log: %t, %v", found, err)
		}
		if a.gaveBack.Load() > 0 || a.log.Count("call_result_not_recorded") > 0 {
			t.Errorf("the erasure was taken for a fault:\n%s", a.log)
		}
		a.wantTotal(80)
	})
}

func TestNothingIsChargedToALogThatWasSetBack(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(f *seattest.Fleet, takeover uint64){
		"restored":  func(f *seattest.Fleet, takeover uint64) { f.Conn.Restore(events.StreamMemories, takeover) },
		"recreated": func(f *seattest.Fleet, _ uint64) { f.Conn.Recreate(events.StreamMemories) },
	} {
		t.Run(name, func(t *testing.T) {
			withTotal(t, func(t *testing.T, f *seattest.Fleet, a *desk, takeover uint64) {
				lose(f, takeover)
				if err := a.charges(2, ""); !errors.Is(err, runner.ErrFenced) || a.gaveBack.Load() == 0 {
					t.Errorf("got %v, and the seat was given back %d times", err, a.gaveBack.Load())
				}
			})
		})
	}
}

func TestASeatIsGivenBackIfTheLogVanishesUnderACharge(t *testing.T) {
	t.Parallel()
	withTotal(t, func(t *testing.T, f *seattest.Fleet, a *desk, _ uint64) {
		a.conn.Faults.Delay(100 * time.Millisecond)
		a.conn.Faults.DropWrite(events.StreamMemories, ">", 1)
		charged := make(chan error)
		go func() { charged <- a.charges(2, "") }()
		f.Advance(101 * time.Millisecond)
		a.conn.Faults.CutOff(true)
		f.Advance(time.Minute)
		f.Conn.Recreate(events.StreamMemories)
		a.conn.Faults.CutOff(false)
		if err := <-charged; !errors.Is(err, runner.ErrFenced) || a.gaveBack.Load() == 0 {
			t.Errorf("got %v, and the seat was given back %d times", err, a.gaveBack.Load())
		}
	})
}

func TestAFullTotalIsNoFaultOfTheMemory(t *testing.T) {
	t.Parallel()
	withTotal(t, func(t *testing.T, _ *seattest.Fleet, a *desk, _ uint64) {
		run := a.attempt("r")
		c := refundOf(run, 1)
		c.Totals[0].Amount = 261
		if _, err := a.Calling(t.Context(), run, c, false); !errors.Is(err, rules.ErrTotalReached) || a.log.Count("memory_change_failed") > 0 {
			t.Errorf("got %v, and the log\n%s", err, a.log)
		}
	})
}

func TestAPastTotalStaysForADayAndUntilTheLogHasDroppedIt(t *testing.T) {
	t.Parallel()
	withTotal(t, func(t *testing.T, f *seattest.Fleet, a *desk, _ uint64) {
		f.Advance(time.Until(a.Total("dev", totalKey).Until) + 23*time.Hour)
		a.tidies(f)
		a.wantTotal(40)
		f.Advance(2 * time.Hour)
		a.conn.Faults.CutOff(true)
		a.tidies(f)
		a.wantTotal(40)
	})
}

func TestATotalThatIsChargedWhileItIsDroppedStays(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		leveltest.Raise(t, f.Conn)
		a := deskOf(t, f, "a")
		a.Rows = broker.NewMemories(wrappedPurges{a.conn, func(purge func() error, subject string) error {
			if subject == f.Subjects.Total("dev", totalKey) {
				if err := a.charges(2, events.CallMade); err != nil {
					t.Error(err)
				}
			}
			return purge()
		}})
		if err := a.up().charges(1, events.CallMade); err != nil {
			t.Fatal(err)
		}
		f.Advance(49 * time.Hour)
		a.tidies(f)
		for _, total := range []events.TotalCounted{a.Total("dev", totalKey), deskOf(t, f, "b").up().Total("dev", totalKey)} {
			if total.Sum != 40 || total.Until.Before(time.Now()) {
				t.Errorf("the total is %+v", total)
			}
		}
	})
}
