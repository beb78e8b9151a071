package clock_test

import (
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// A laptop sleeps for a minute. The holder of a lease counts the minute and stops.
// A node that waits for the lease to lapse does not, so it never takes over too early.
func Example() {
	renewed := clock.Instant{Raw: time.Hour, Monotonic: time.Hour, Boot: time.Hour}
	now := renewed.Add(time.Second)
	now.Boot += time.Minute // only this clock runs on during a suspend

	fmt.Println("holder:", clock.HolderElapsed(renewed, now))
	fmt.Println("taker: ", clock.TakerElapsed(renewed, now))
	// Output:
	// holder: 1m1s
	// taker:  1s
}
