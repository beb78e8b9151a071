package meter_test

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/budget"
	"github.com/seat-tenure/tenure/internal/budget/meter"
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
