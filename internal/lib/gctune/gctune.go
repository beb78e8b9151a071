// Package gctune lets a busy process collect its garbage less often.
//
// Go collects when the heap has doubled. A node's live heap is small and a turn leaves much garbage, so a busy node would
// collect several times a second. Run gives it a fixed amount of further room. A quiet process gets none, and so needs no
// more memory than without it.
//
// A fixed GOGC=200 would cost much memory for little gain. A large unused allocation would let an idle node fill the room
// with garbage too, and would count against GOMEMLIMIT.
package gctune

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

const (
	defaultPercent = 100 // Go's own GOGC
	// maxPercent bounds the room if the live heap jumps before the next decision.
	maxPercent = 400

	maxRoom = 192 << 20
	// limitShare is the part of a memory limit that the room may take.
	limitShare = 16
	// busyRate is the allocation, in bytes a second, from which collecting costs a noticeable part of a core.
	busyRate = 32 << 20
)

// cycle is what happened up to a collection.
type cycle struct {
	scanned   uint64 // the live heap, stacks and globals, which GOGC is a percentage of
	allocated uint64 // since the collection before
	took      time.Duration
}

// percent returns GOGC for the next cycle. limit is how many bytes the process may use.
func percent(c cycle, limit uint64) int {
	room := min(maxRoom, limit/limitShare)
	quiet := float64(c.allocated) < busyRate*c.took.Seconds()
	tight := 2*c.scanned+room > limit/2 // the other half is for mapped files and for programs
	if quiet || tight || c.scanned == 0 {
		return defaultPercent
	}

	return int(min(defaultPercent+100*room/c.scanned, maxPercent))
}

// running is held by the one Run that sets GOGC: a process may have several nodes.
var running sync.Mutex

// Run sets GOGC after each collection until ctx ends, and then restores it. It returns at once if the operator or the
// program has set GOGC. memory is how many bytes the machine or the container has; GOMEMLIMIT counts if it is lower.
func Run(ctx context.Context, memory uint64) {
	if os.Getenv("GOGC") != "" || !running.TryLock() {
		return
	}
	defer running.Unlock()
	if read("/gc/gogc:percent") != defaultPercent {
		return
	}
	defer debug.SetGCPercent(defaultPercent)

	current := defaultPercent
	for {
		began := time.Now()
		before := read("/gc/heap/allocs:bytes")
		select {
		case <-ctx.Done():
			return
		case <-nextCollection():
		}

		c := cycle{
			scanned:   read("/gc/heap/live:bytes") + read("/gc/scan/stack:bytes") + read("/gc/scan/globals:bytes"),
			allocated: read("/gc/heap/allocs:bytes") - before, took: time.Since(began),
		}
		if next := percent(c, min(memory, read("/gc/gomemlimit:bytes"))); next != current {
			debug.SetGCPercent(next)
			current = next
		}
	}
}

// nextCollection returns a channel that is closed after the next collection. The runtime starts one at least every two
// minutes, so a process that has become quiet loses its room.
func nextCollection() <-chan struct{} {
	collected := make(chan struct{})
	runtime.AddCleanup(new(*byte), func(c chan struct{}) { close(c) }, collected) // small objects without pointers share a block
	return collected
}

func read(name string) uint64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
