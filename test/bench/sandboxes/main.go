// Command sandboxes measures how much faster four nodes finish the tasks of one role than one node does, and how long a
// slot stays free while tasks wait. `make bench ONLY=sandboxes` runs it. For a shorter run:
//
//	go run ./test/bench/sandboxes -tasks 32 -wait 2s
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/seat-tenure/tenure/test/bench/measure"
	"github.com/seat-tenure/tenure/test/bench/nodes"
)

var (
	tasks   = flag.Int("tasks", 80, "how many tasks are sent at once")
	slots   = flag.Int("slots", 4, "seat.sandboxes of each node")
	wait    = flag.Duration("wait", 10*time.Second, "how long each command waits")
	program = flag.String("tenure", "", "absolute path of the program to measure; empty builds the checkout")
	out     = flag.String("out", "", "file to write the figures to, as JSON")
)

func main() {
	measure.Main(context.Background(), "sandboxes", run)
}

func run(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "tenure-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	if *program == "" {
		if *program, err = nodes.Build(ctx, dir); err != nil {
			return err
		}
	}

	report := measure.Begin()
	report.Figures, err = nodes.Sandboxes{Tasks: *tasks, Slots: *slots, Wait: *wait}.Run(ctx, *program, dir)
	if err != nil {
		return err
	}

	fmt.Fprint(os.Stdout, measure.Text(report.Figures))
	if *out == "" {
		return nil
	}

	return report.Save(*out)
}
