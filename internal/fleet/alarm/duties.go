package alarm

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// anyNode stands for the node in the alarm of a duty. All nodes report under one key, so the next holder's success ends
	// the alarm, and a node that does not know the kind shows it under the same id.
	anyNode = "fleet"
	// dutyPatience outlasts an election in the event log, during which a duty that ticks every second fails many times.
	dutyPatience = 20 * time.Second
)

func dutyUse(name, status string) health.Use {
	return health.Use{Kind: health.Duty, Node: anyNode, Name: name, Status: status, Certain: true}
}

// WatchDuty returns a tick that reports how the passes of a duty go. Calls of it must not overlap. The alarm does not
// have the error, which may quote a store or a customer.
func (b *Board) WatchDuty(name string, tick func(context.Context) error) func(context.Context) error {
	var (
		failures int       // in a row
		since    time.Time // of the first of these
	)

	return func(ctx context.Context) error {
		err := tick(ctx)

		switch {
		case errors.Is(ctx.Err(), context.Canceled): // the node stops or has lost the duty, which shows nothing
			failures = 0
		case err == nil:
			failures = 0
			b.Report(dutyUse(name, ""))
		case failures == 0:
			failures = 1
			since = time.Now()
		default:
			failures++
		}

		if failures >= minFaults && time.Since(since) >= dutyPatience {
			b.Report(dutyUse(name, "keeps failing on node "+b.Node+"; `tenure duty ls` says why"))
		}

		return err
	}
}

// A Vacancy watches a duty that the company needs, and that only some nodes can do. Without a holder, no pass can fail.
type Vacancy struct {
	Duty  string
	Every time.Duration // how often a node that can do the duty tries to claim it
	Fix   string
	// Vacant reports whether the duty is needed and has no holder, and whether it has ever had one.
	Vacant func(context.Context) (vacant, wasHeld bool, err error)
	Report health.Reporter
}

// Watch runs until ctx ends.
func (v Vacancy) Watch(ctx context.Context) error {
	name := v.Duty + "/idle"
	filled := time.Now() // when it was last not known to be vacant

	for retry.Sleep(ctx, probeEvery) {
		reading, cancel := context.WithTimeout(ctx, probeEvery)
		vacant, wasHeld, err := v.Vacant(reading)
		cancel()
		if err != nil {
			filled = time.Now()
			continue
		}

		patience := dutyPatience
		if wasHeld { // a successor claims it only at its next tick
			patience += v.Every
		}

		switch {
		case !vacant:
			filled = time.Now()
			v.Report(dutyUse(name, ""))
		case time.Since(filled) > patience:
			v.Report(dutyUse(name, "runs on no node; "+v.Fix))
		}
	}

	return nil
}
