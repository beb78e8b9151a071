package fleettest

import (
	"errors"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Ended waits until the process behind a pidfd has ended, and reports false when it
// still runs after limit. A call that a signal interrupted has said nothing about the
// process, and Go's scheduler sends signals all the time.
func Ended(tb testing.TB, pidfd int, limit time.Duration) bool {
	tb.Helper()
	for over := time.Now().Add(limit); ; {
		left := max(0, time.Until(over))
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(pidfd), Events: unix.POLLIN}}, int(left.Milliseconds()))
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			tb.Fatal(err)
		case n > 0:
			return true
		case left == 0:
			return false
		}
	}
}
