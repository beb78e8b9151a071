package steps_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/mail/steps"
)

func TestEachLostStepLeavesOneUnrecordedCall(t *testing.T) {
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		var remembered, recorded []steps.CallSpan
		lost := map[string]int{}

		for range 40 { // which overlap
			kind := steps.CallSpan{Tool: []string{"pay", "mail"}[random.IntN(2)], Outcome: []string{"made", "unknown"}[random.IntN(2)], Epoch: random.Uint64N(2)}
			kind.Mail = []string{fmt.Sprint(random.IntN(2))}
			wait := time.Duration(random.IntN(1e7))
			call := kind
			call.Began = time.Unix(1, random.Int64N(2e7))
			remembered = append(remembered, call)
			if random.IntN(4) == 0 {
				lost[fmt.Sprint(kind)]++
				continue
			}

			call.Began = call.Began.Add(-wait)
			call.Ended = call.Began.Add((wait + time.Duration(random.IntN(3e6))).Truncate(time.Millisecond))
			recorded = append(recorded, call)
		}

		for _, call := range steps.Unrecorded(remembered, func(s steps.CallSpan) steps.CallSpan { return s }, recorded) {
			call.Began = time.Time{}
			lost[fmt.Sprint(call)]--
		}
		for kind, missing := range lost {
			if missing != 0 {
				t.Fatalf("seed %d: the count of %s is off by %d", seed, kind, missing)
			}
		}
	}
}
