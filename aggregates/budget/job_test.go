package budget_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
)

var someJob = budget.JobRef{Seat: "dev", ID: "job-" + events.RowKey("1")}

func launchCharge(name string, number int, total events.Usage) events.UsageCharged {
	return events.UsageCharged{Handle: someJob.Seat, Attempt: someJob.ID + "." + name, Number: number, Total: total}
}

func TestAJobHasTheNewestFiguresOfEachLaunchInAnyOrder(t *testing.T) {
	began := launchCharge("1.sb-a", 1, events.Usage{Turns: 1})
	polled := launchCharge("1.sb-a.usage", 3, events.Usage{Input: 10})
	ended := launchCharge("1.sb-a.usage", 6, events.Usage{Input: 30})
	lost := launchCharge("1.sb-a.unknown", 2, events.Usage{Unreported: 1})
	second := launchCharge("2", 1, events.Usage{Turns: 1})
	reported := launchCharge("2.usage", 1, events.Usage{Input: 5})
	ofAnother := events.UsageCharged{Handle: "qa", Attempt: ended.Attempt, Number: 8, Total: events.Usage{Input: 900}}

	for name, c := range map[string]struct {
		charges        []events.UsageCharged
		tokens         int64
		known, inexact bool
	}{
		"no launch":      {},
		"no figures":     {[]events.UsageCharged{began}, 0, false, true},
		"unreadable":     {[]events.UsageCharged{began, lost}, 0, false, true},
		"invalid report": {[]events.UsageCharged{launchCharge("2.usage", 1, events.Usage{Unreported: 1})}, 0, false, true},
		"no request":     {[]events.UsageCharged{began, launchCharge("1.sb-a.usage", 2, events.Usage{})}, 0, true, false},
		"running":        {[]events.UsageCharged{began, polled}, 10, true, true},
		"ended":          {[]events.UsageCharged{began, polled, ended, ended, ofAnother}, 30, true, false},
		"corrected":      {[]events.UsageCharged{began, polled, lost, ended, second, reported}, 35, true, true},
		"one is silent":  {[]events.UsageCharged{began, ended, second}, 30, true, true},
		"two":            {[]events.UsageCharged{began, ended, second, reported}, 35, true, false},
	} {
		for seed := range uint64(20) {
			l := budget.NewLedger(time.UTC)
			for day, i := range rand.New(rand.NewPCG(seed, 0)).Perm(len(c.charges)) {
				l.Apply(c.charges[i], time.Unix(0, 0).AddDate(0, 0, 3*day))
			}

			if got := l.Job(someJob); got.Used.Tokens() != c.tokens || got.Known != c.known || got.Inexact != c.inexact {
				t.Errorf("%s, seed %d: got %+v", name, seed, got)
			}
		}
	}
}

func TestAJobsFiguresOutlastASnapshotAndThenExpire(t *testing.T) {
	start := time.Unix(0, 0)
	saved := budget.NewLedger(time.UTC)
	saved.Apply(launchCharge("1.usage", 1, events.Usage{Input: 5}), start)
	data, err := saved.Encode()
	l := budget.NewLedger(time.UTC)
	if err != nil || l.Decode(data) != nil {
		t.Fatal("the ledger cannot be restored", err)
	}

	for i, want := range []int64{5, 0} {
		l.Apply(events.UsageCharged{Handle: "dev", Attempt: "turn", Number: 1}, start.AddDate(0, 0, budget.CountDays+i))
		if got := l.Job(someJob); got.Used.Input != want || got.Known != (want > 0) {
			t.Errorf("after %d days: got %+v", budget.CountDays+i, got)
		}
	}
}
