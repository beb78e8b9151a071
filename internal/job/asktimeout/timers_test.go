package asktimeout_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/job/asktimeout"
)

// A question is never overdue before its seat was seen free for the timeout, and always once it was for longer.
func TestBlockedTimeDoesNotCount(t *testing.T) {
	const tick, timeout = time.Minute, 20 * time.Minute
	for seed := range uint64(200) {
		r, now := rand.New(rand.NewPCG(seed, 0)), time.Unix(1, 0)
		advance := asktimeout.OneQuestion()
		for free := time.Duration(0); free < 2*timeout; {
			for i := range 1 + r.IntN(8) {
				if now = now.Add(tick); i > 0 {
					free += tick
				}
				if overdue := advance(now, true, 2*tick, timeout); (len(overdue) == 1) != (free >= timeout && i > 0) {
					t.Fatalf("seed %d: overdue %v after %v of free time", seed, overdue, free)
				}
			}
			now = now.Add(time.Duration(r.IntN(100)) * tick)
			if overdue := advance(now, false, 2*tick, timeout); overdue != nil {
				t.Fatalf("seed %d: overdue while blocked", seed)
			}
		}
	}
}

func TestUnobservedTimeDoesNotCount(t *testing.T) {
	advance, now := asktimeout.OneQuestion(), time.Unix(1, 0)
	advance(now, true, time.Minute, time.Hour)
	if overdue := advance(now.Add(24*time.Hour), true, time.Minute, time.Hour); overdue != nil {
		t.Errorf("overdue %v after a day on which another node had the duty", overdue)
	}
}
