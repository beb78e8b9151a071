package retry_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

func TestPausesDoubleUntilTheContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		var woke []time.Duration
		began := time.Now()
		for pauses := retry.Backoff(time.Second, 5*time.Second); retry.Sleep(ctx, pauses.NextBackOff()); {
			woke = append(woke, time.Since(began))
		}
		if fmt.Sprint(woke, time.Since(began)) != "[1s 3s 7s 12s 17s] 20s" || retry.Sleep(ctx, 0) {
			t.Errorf("woke at %v, and ended at %v", woke, time.Since(began))
		}
	})
}

func TestResetBeginsWithTheFirstPause(t *testing.T) {
	pauses := retry.Backoff(time.Second, time.Minute)
	pauses.NextBackOff()
	pauses.Reset()
	if got := pauses.NextBackOff(); got != time.Second {
		t.Errorf("got %v, want 1s", got)
	}
}

func TestSleepDoesNotDependOnChance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for range 100 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if !retry.Sleep(ctx, time.Second) {
				t.Error("a deadline at the end of the pause has cut it short")
			}
			cancel()
			if retry.Sleep(ctx, 0) {
				t.Error("a pause has passed although its context had ended")
			}
		}
	})
}
