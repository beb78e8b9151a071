package process

import (
	"os"
	"runtime"
	"sync"
)

// syncingStreams is how many streams each turn writes to.
const syncingStreams = 4

// addSyncThreads raises GOMAXPROCS on a small machine, unless the operator has set it. A goroutine in a short fsync
// keeps its scheduler slot, so the embedded broker's streams would hold them all while the cores are idle.
var addSyncThreads = sync.OnceFunc(func() {
	if procs := runtime.GOMAXPROCS(0); procs < 2*syncingStreams && os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(procs + syncingStreams)
	}
})
