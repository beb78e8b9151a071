package watchdog_test

import (
	"context"
	"os"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
)

// Each loop of a node reports that it turns. If one stalls for longer than the lease
// TTL, the process ends with exit code 75.
func Example() {
	dog := watchdog.New(15*time.Second, clock.System, os.Stderr, os.Exit)
	ctx, stop := context.WithCancel(context.Background())
	defer stop()

	beat := dog.Watch("renewals")
	go func() {
		defer beat.Done()
		for ctx.Err() == nil {
			beat.Waits(5 * time.Second) // for the broker's answer
			renew(ctx)
			beat.Waits(0)
		}
	}()
	_ = dog.Run(ctx)
}

func renew(context.Context) {}
