package clock

import "golang.org/x/sys/unix"

// read returns the kernel's clocks. Unlike on Linux, CLOCK_MONOTONIC_RAW counts sleep; CLOCK_UPTIME_RAW does not.
func read() Instant {
	awake := reading(unix.CLOCK_UPTIME_RAW)
	return Instant{Raw: awake, Monotonic: awake, Boot: reading(unix.CLOCK_MONOTONIC_RAW)}
}
