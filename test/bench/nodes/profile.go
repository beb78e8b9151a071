package nodes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// profiler is a file of package main. It profiles the processor from SIGUSR1 to SIGUSR2, and then the heap.
const profiler = `package main

import (
	"bytes"
	"fmt"
	"os"
	"os/signal"
	"runtime/pprof"
	"syscall"
)

func init() {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGUSR1, syscall.SIGUSR2)
	go func() {
		for range signals {
			var cpu, heap bytes.Buffer
			pprof.StartCPUProfile(&cpu)
			<-signals
			pprof.StopCPUProfile()
			pprof.WriteHeapProfile(&heap)
			path := fmt.Sprint(%q, "/", os.Getpid())
			os.WriteFile(path+".cpu", cpu.Bytes(), 0o644)
			os.WriteFile(path+".heap", heap.Bytes(), 0o644)
			os.WriteFile(path+".done", nil, 0o644)
		}
	}()
}
`

// BuildProfiled is Build for a program that can write profiles into that folder, which the product cannot.
func BuildProfiled(ctx context.Context, dir, profiles string) (program string, err error) {
	source, err := launcher.Source(ctx)
	if err != nil {
		return "", err
	}
	file, overlay := filepath.Join(dir, "profiler.go"), filepath.Join(dir, "overlay.json")
	replace, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(source, "cmd", "tenure", "profiler.go"): file}})
	err = errors.Join(err, os.MkdirAll(profiles, 0o755), os.WriteFile(file, fmt.Appendf(nil, profiler, profiles), 0o600), os.WriteFile(overlay, replace, 0o600))
	if err != nil {
		return "", err
	}
	return launcher.Build(ctx, dir, "-overlay", overlay)
}

// profile profiles the nodes until stop is called, which leaves NAME-node-N.cpu and .heap in the folder.
func profile(ctx context.Context, fleet []*node, profiles, name string) (stop func() error) {
	var err error
	for _, n := range fleet {
		err = errors.Join(err, n.Signal(syscall.SIGUSR1))
	}
	return func() error {
		for _, n := range fleet {
			err = errors.Join(err, n.Signal(syscall.SIGUSR2))
		}
		for i, n := range fleet {
			from, to := filepath.Join(profiles, fmt.Sprint(n.Cmd.Process.Pid)), filepath.Join(profiles, fmt.Sprint(name, "-node-", i+1))
			if err == nil {
				err = poll.For(ctx, time.Minute, lookEvery, func() error { return os.Remove(from + ".done") })
			}
			err = errors.Join(err, os.Rename(from+".cpu", to+".cpu"), os.Rename(from+".heap", to+".heap"))
		}
		return err
	}
}
