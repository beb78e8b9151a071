package retry_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/support/retry"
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
