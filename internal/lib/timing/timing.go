// Package timing computes pauses and compares times, without a clock.
//
// Its pauses have no jitter, so that simulations repeat. A loop that waits for them uses package retry.
package timing

import "time"

// Double returns the pause that follows last: twice as long, at least first, and at most limit. The pause after 0 is
// first.
func Double(last, first, limit time.Duration) time.Duration {
	if last > limit/2 { // 2*last could overflow
		return limit
	}
	return min(max(2*last, first), limit)
}

// Backoff returns first, doubled n times, and at most limit.
func Backoff(n int, first, limit time.Duration) time.Duration {
	pause := min(first, limit)
	for ; n > 0 && pause < limit; n-- {
		pause = Double(pause, first, limit)
	}
	return pause
}

// Later returns the later of two times, and b if they are the same instant.
func Later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// Gather returns how long a loop that writes batches rests after one of so many items, which took that long. A small batch
// means that the loop keeps up, and a quick one that the node has time to spare. Otherwise fewer, larger writes cost less.
func Gather(items int, took time.Duration) time.Duration {
	const few, each, limit = 4, 4 * time.Millisecond, 120 * time.Millisecond
	return min(time.Duration(max(items-few, 0))*each, took, limit)
}

// Linger returns how long a loop that serves many turns rests after a write that so many of them shared, so that more share
// the next. underWay counts the turns that have begun and not ended.
//
// It is 0 unless the loop is busy in both ways. Few turns under way are likely to wait for each other's results, and would
// only be slowed. And after a small write, too few would come to make the rest pay. The rest grows with underWay, as does the
// time that a turn takes at a given rate, so it stays a small part of that time.
func Linger(shared, underWay int) time.Duration {
	const fewShared, fewUnderWay, each, limit = 2, 128, 30 * time.Microsecond, 25 * time.Millisecond
	if shared <= fewShared || underWay <= fewUnderWay {
		return 0
	}
	return min(time.Duration(underWay-fewUnderWay)*each, limit)
}
