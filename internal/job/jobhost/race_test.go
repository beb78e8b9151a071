//go:build race && !go1.27

package jobhost_test

import "runtime"

// These tests fire so many timers in bubbles that the race detector often crashes on two processors.
// See detectorCrash in test/retest.
func init() { runtime.GOMAXPROCS(1) }
