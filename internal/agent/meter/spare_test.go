package meter_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/meter"
)

func TestManyRehearsalsAtOnceStopAtFourFifthsOfACap(t *testing.T) {
	for name, caps := range map[string]string{"tokens": "{tokens: {day: 500}, turns: {day: 1}}", "usd": "{usd: {day: 0.05}}"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := nodes(t, caps, "{exec: [sh]}")[0]
				var stopped atomic.Int64
				began := time.Now()
				atOnce(100, func(int) {
					a := m.Rehearsal("a", &budget.Price{Input: 100, Output: 100})
					defer a.End(t.Context())
					err := a.Step(t.Context())
					if noRoom, is := errors.AsType[*meter.NoRoomError](err); is && noRoom.Exhausted && strings.Contains(noRoom.Why, "80 %") {
						stopped.Add(1)
						return
					}
					<-time.After(time.Minute)
					a.Answered(answer)
				})
				if used := m.used(t); used.Tokens() != 390 || used.Turns != 0 || stopped.Load() != 61 || time.Since(began) > 3*time.Minute {
					t.Errorf("%d were stopped after %v, with %+v", stopped.Load(), time.Since(began), used)
				}
				if err := m.Admit(t.Context(), "a"); err != nil {
					t.Errorf("the live seat has no room: %v", err)
				}
			})
		})
	}
}

// A quick seat can have its next holder before the stream of charges has a leader again.
func TestARehearsalWaitsForAnElectionButNoLonger(t *testing.T) {
	for away, wantErr := range map[time.Duration]bool{9 * time.Second: false, time.Minute: true} {
		synctest.Test(t, func(t *testing.T) {
			m := start(t)
			m.used(t)
			m.fleet.Conn.Faults.CutOff(true)
			defer time.AfterFunc(away, func() { m.fleet.Conn.Faults.CutOff(false) }).Stop()
			a := m.Rehearsal("desk", nil)
			defer a.End(t.Context())
			if err := a.Step(t.Context()); (err != nil) != wantErr {
				t.Errorf("with the broker away for %v: %v", away, err)
			}
		})
	}
}

// stepWithin begins a step of a new rehearsal, and ends that at once.
func (r rig) stepWithin(t *testing.T, patience time.Duration) error {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	a := r.Rehearsal("a", nil)
	defer a.End(t.Context())
	return a.Step(ctx)
}

// rehearse makes one request for each number of tokens, and returns the rehearsal, which has not ended.
func (r rig) rehearse(t *testing.T, tokens ...int64) *meter.Attempt {
	t.Helper()
	a := r.Rehearsal("a", nil)
	for _, n := range tokens {
		if err := a.Step(t.Context()); err != nil {
			t.Fatal(err)
		}
		a.Answered(&llm.TokenUsage{Reported: true, Input: n})
	}
	return a
}

func TestRehearsalsWaitForAStepOfUnknownCostUntilItEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := nodes(t, "{tokens: {day: 500}}", "{exec: [sh]}")[0]
		first := m.Rehearsal("a", nil)
		if err := first.Step(t.Context()); err != nil {
			t.Fatal(err)
		}
		waited := make(chan error)
		go func() { waited <- m.stepWithin(t, time.Minute) }()
		synctest.Wait()
		began := time.Now()
		if err := m.stepWithin(t, time.Second); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) != time.Second {
			t.Errorf("the third: %v after %v", err, time.Since(began))
		}
		if err := <-waited; !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the second: %v", err)
		}
		first.End(t.Context())
		if err := m.stepWithin(t, time.Second); err != nil {
			t.Errorf("after the first has ended without an answer: %v", err)
		}
	})
}

func TestRehearsalsExpectTheCostliestRecentStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := nodes(t, "{tokens: {day: 1000}}", "{exec: [sh]}")[0]
		m.rehearse(t, 250, 250, 10, 50).End(t.Context())
		if err := m.stepWithin(t, time.Second); !errors.As(err, new(*meter.NoRoomError)) {
			t.Errorf("with 560 used, and steps of 250: %v", err)
		}
		<-time.After(11 * time.Minute)
		if err := m.stepWithin(t, time.Second); err != nil {
			t.Errorf("much later: %v", err)
		}
	})
}

func TestARehearsalGoesOnIfAStepUnderWayCostsLessThanExpected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := nodes(t, "{tokens: {day: 1000}}", "{exec: [sh]}")[0]
		first := m.rehearse(t, 300)
		defer first.End(t.Context())
		if err := first.Step(t.Context()); err != nil {
			t.Fatal(err)
		}
		waited := make(chan error)
		go func() { waited <- m.stepWithin(t, time.Minute) }()
		synctest.Wait()
		first.Answered(answer)
		if err := <-waited; err != nil {
			t.Error(err)
		}
	})
}

func TestARepeatedStepOfARehearsalKeepsRoomOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := nodes(t, "{tokens: {day: 1000}}", "{exec: [sh]}")[0]
		a := m.rehearse(t, 200)
		if err := errors.Join(a.Step(t.Context()), a.Step(t.Context())); err != nil {
			t.Fatal(err)
		}
		a.Answered(&llm.TokenUsage{Reported: true, Input: 200})
		a.End(t.Context())
		if err := m.stepWithin(t, time.Second); err != nil {
			t.Errorf("with 400 used, and steps of 200: %v", err)
		}
	})
}

func TestARehearsalIsNotPartOfItsSeatsLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := nodes(t, "{tokens: {day: 1000}}", "{exec: [sh]}")[0]
		live, err := m.Start(t.Context(), "a", "")
		if err != nil {
			t.Fatal(err)
		}
		defer live.End(t.Context())
		m.rehearse(t, 100).End(t.Context())
		if live.Crowded() {
			t.Error("the rehearsal counts as another turn of the seat")
		}
	})
}

func TestACapOnTurnsStopsNoRehearsal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := nodes(t, "{tokens: {day: 500}, turns: {day: 1}}", "{exec: [sh]}")[0]
		m.Launched(t.Context(), "b", "launch", "")
		if err := m.stepWithin(t, time.Second); err != nil {
			t.Error(err)
		}
	})
}

func TestRehearsalsWithoutACapDoNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := nodes(t, "{turns: {day: 1}}", "{exec: [sh]}")[0]
		first := m.Rehearsal("a", nil)
		defer first.End(t.Context())
		if err := errors.Join(first.Step(t.Context()), m.stepWithin(t, time.Second)); err != nil {
			t.Error(err)
		}
	})
}

func TestARehearsalStopsIfItsRoomIsUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := start(t)
		m.fleet.Conn.Faults.CutOff(true)
		defer m.fleet.Conn.Faults.CutOff(false)
		a := m.Rehearsal("desk", nil)
		defer a.End(t.Context())
		err := a.Step(t.Context())
		if noRoom, is := errors.AsType[*meter.NoRoomError](err); !is || noRoom.Exhausted {
			t.Errorf("got %v", err)
		}
	})
}
