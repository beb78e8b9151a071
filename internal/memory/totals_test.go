package memory_test

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

var totalKey = events.RowKey("refunds")

// refundOf is a call that adds 40 to a total of at most 300.
func refundOf(t *turn.Turn, number int) events.OutsideCall {
	charge := events.TotalCharge{Key: totalKey, Amount: 40, Until: time.Now().UTC().Truncate(24 * time.Hour).Add(24 * time.Hour), Limit: new(int64(300))}
	return events.OutsideCall{
		Run: t.Run, Number: number, Tool: "shop__refund", Same: "same", EventIDs: []string{"e-order"}, Began: time.Now(), Totals: []events.TotalCharge{charge},
	}
}

// charges records such a call, and its outcome unless that is "".
func (d *desk) charges(number int, outcome events.CallOutcome) error {
	t := d.attempt("r" + d.tenure.Owner.NodeID())
	c, err := d.Calling(d.t.Context(), t, refundOf(t, number), false)
	if err == nil && outcome != "" {
		d.Called(d.t.Context(), t, events.CallReturned{OutsideCall: c, Outcome: outcome, Ended: time.Now()})
	}
	return err
}

func (d *desk) wantTotal(sum int64) {
	d.t.Helper()
	if got := d.Total("dev", totalKey).Sum; got != sum {
		d.t.Errorf("the total is %d, want %d", got, sum)
	}
}

func TestConcurrentCallsKeepATotal(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		leveltest.Raise(t, f.Conn)
		a := deskOf(t, f, "a").up()
		a.conn.Faults.Delay(time.Millisecond)
		var calls sync.WaitGroup
		var made atomic.Int64
		for i := range 20 {
			calls.Go(func() {
				if err := a.charges(i+1, events.CallMade); err == nil {
					made.Add(1)
				} else if !errors.Is(err, rules.ErrTotalReached) {
					t.Error(err)
				}
			})
		}
		calls.Wait()
		if made.Load() != 7 {
			t.Errorf("%d calls were allowed", made.Load())
		}
		deskOf(t, f, "b").up().wantTotal(280)
	})
}

func TestOnlyARefusedCallIsRefunded(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		leveltest.Raise(t, f.Conn)
		a := deskOf(t, f, "a").up()
		for i, outcome := range []events.CallOutcome{events.CallMade, events.CallFailed, events.CallUnknown, "", events.CallRefused} {
			if err := a.charges(i+1, outcome); err != nil {
				t.Fatal(err)
			}
		}
		deskOf(t, f, "b").up().wantTotal(160)
	})
}

func TestCallThatWasNeverChargedIsNotRefunded(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		leveltest.Raise(t, f.Conn)
		a := deskOf(t, f, "a").up()
		if err := a.charges(1, events.CallMade); err != nil {
			t.Fatal(err)
		}
		turn := a.attempt("other")
		a.Called(t.Context(), turn, events.CallReturned{OutsideCall: refundOf(turn, 1), Outcome: events.CallRefused, Ended: time.Now()})
		a.wantTotal(40)
	})
}

func TestWritesWithoutAnAnswerChangeATotalOnce(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		leveltest.Raise(t, f.Conn)
		a := deskOf(t, f, "a").up()
		for i, outcome := range []events.CallOutcome{events.CallMade, events.CallRefused, events.CallMade} {
			a.conn.Faults.Delay(100 * time.Millisecond)
			a.conn.Faults.DropAnswer(events.StreamMemories, ">", 1)
			time.AfterFunc(101*time.Millisecond, func() { a.conn.Faults.CutOff(true) }) // so it cannot read the write back
			time.AfterFunc(time.Minute, func() { a.conn.Faults.CutOff(false) })
			if err := a.charges(i+1, outcome); err != nil {
				t.Fatal(err)
			}
			f.Advance(time.Minute)
		}
		a.wantTotal(80)
		deskOf(t, f, "b").up().wantTotal(80)
	})
}

func TestFormerHolderChargesNothing(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		leveltest.Raise(t, f.Conn)
		a := deskOf(t, f, "a").up()
		deskOf(t, f, "b").up()
		if err := a.charges(1, ""); !errors.Is(err, runner.ErrFenced) {
			t.Errorf("got %v", err)
		}
		deskOf(t, f, "c").up().wantTotal(0)
	})
}

func TestTotalsOfPastPeriodsAreDropped(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		leveltest.Raise(t, f.Conn)
		a := deskOf(t, f, "a").up()
		if err := a.charges(1, events.CallMade); err != nil {
			t.Fatal(err)
		}
		a.tidies(f)
		a.wantTotal(40)
		f.Advance(49 * time.Hour)
		a.tidies(f)
		a.wantTotal(0)
		deskOf(t, f, "b").up().wantTotal(0)
	})
}
