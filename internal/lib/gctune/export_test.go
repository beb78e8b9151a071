package gctune

import "time"

// Percent is the decision after one cycle.
func Percent(scanned, allocated uint64, took time.Duration, limit uint64) int {
	return percent(cycle{scanned, allocated, took}, limit)
}

// GOGC returns the runtime's present setting.
func GOGC() uint64 { return read("/gc/gogc:percent") }
