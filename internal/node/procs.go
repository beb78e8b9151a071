package node

import (
	"context"
	"os"
	"runtime"
	"sync"

	"github.com/seat-tenure/tenure/internal/lib/gctune"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// smallMachine is the number of processors from which one that waits for the disk is not missed.
const smallMachine = 8

// addSyncThreads raises GOMAXPROCS by one on a small machine, unless the operator has set it. A goroutine in a short fsync
// keeps its scheduler slot, so the embedded broker's streams would hold them all while the cores are idle. Further slots
// only take turns on the cores, which costs a busy node a fifth more processor time.
var addSyncThreads = sync.OnceFunc(func() {
	if procs := runtime.GOMAXPROCS(0); procs < smallMachine && os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(procs + 1)
	}
})

// widenHeap lets the node collect its garbage less often while it is busy, until stop is called. If the size of the memory
// is unknown, it gets no room.
func widenHeap(ctx context.Context) (stop func()) {
	memory, _ := subprocess.Memory()
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { gctune.Run(ctx, memory) })

	return func() {
		cancel()
		running.Wait()
	}
}
