package gctune_test

import (
	"context"
	"math"
	"runtime/debug"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/gctune"
)

const (
	mb             = 1 << 20
	defaultPercent = 100
)

func TestOnlyABusyProcessWithMemoryToSpareGetsRoom(t *testing.T) {
	for name, c := range map[string]struct {
		scanned uint64
		took    time.Duration // to allocate 100 MB
		limit   uint64
		want    int
	}{
		"busy":                 {192 * mb, time.Second, math.MaxInt64, 200},
		"a large heap":         {19_200 * mb, time.Second, math.MaxInt64, 101},
		"a tiny heap":          {mb, time.Second, math.MaxInt64, 400},
		"quiet":                {192 * mb, time.Minute, math.MaxInt64, 100},
		"a small container":    {64 * mb, time.Second, 512 * mb, 150},
		"near the limit":       {120 * mb, time.Second, 512 * mb, 100},
		"an unknown limit":     {64 * mb, time.Second, 0, 100},
		"nothing was measured": {0, time.Second, math.MaxInt64, 100},
	} {
		if got := gctune.Percent(c.scanned, 100*mb, c.took, c.limit); got != c.want {
			t.Errorf("%s: GOGC is %d, want %d", name, got, c.want)
		}
	}
}

var garbage []byte

// withDefaults gives the test Go's own settings, whatever its environment has.
func withDefaults(t *testing.T) {
	t.Setenv("GOGC", "")
	gogc := debug.SetGCPercent(defaultPercent)
	limit := debug.SetMemoryLimit(math.MaxInt64)
	t.Cleanup(func() {
		debug.SetGCPercent(gogc)
		debug.SetMemoryLimit(limit)
	})
}

func TestRoomComesWithGarbageAndYieldsToGOMEMLIMIT(t *testing.T) {
	withDefaults(t)
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	var running sync.WaitGroup
	running.Go(func() { gctune.Run(ctx, math.MaxInt64) })
	litterUntil := func(what string, raised bool) {
		t.Helper()
		for (gctune.GOGC() > defaultPercent) != raised {
			if ctx.Err() != nil {
				t.Fatalf("%s: GOGC stays at %d", what, gctune.GOGC())
			}
			garbage = make([]byte, mb)
		}
	}

	litterUntil("without a limit", true)
	debug.SetMemoryLimit(mb)
	litterUntil("with a low limit", false)
	debug.SetMemoryLimit(math.MaxInt64)
	litterUntil("without it again", true)

	stop()
	running.Wait()
	if left := gctune.GOGC(); left != defaultPercent {
		t.Errorf("GOGC is left at %d", left)
	}
}

func TestSomebodyElsesGOGCIsLeftAlone(t *testing.T) {
	for name, set := range map[string]func(*testing.T){
		"the operator's": func(t *testing.T) { t.Setenv("GOGC", "100") },
		"the program's":  func(*testing.T) { debug.SetGCPercent(50) },
	} {
		t.Run(name, func(t *testing.T) {
			withDefaults(t)
			set(t)
			ctx, stop := context.WithTimeout(t.Context(), time.Minute)
			defer stop()
			gctune.Run(ctx, math.MaxInt64)
			if ctx.Err() != nil {
				t.Error("Run did not return at once")
			}
		})
	}
}
