package asktimeout

import "time"

// OneQuestion returns the method advance of timers that count for a single question.
func OneQuestion() func(now time.Time, counts bool, maxStep, timeout time.Duration) []uint64 {
	return (&timers{waited: map[uint64]time.Duration{7: 0}}).advance
}
