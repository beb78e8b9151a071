// Command sdk measures one process of the Python SDK that serves 200 conversations, each of which waits a second, beside
// the ideal rate. Run it from the root of the checkout:
//
//	go run ./bench/sdk
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/bench/measure"
	"github.com/seat-tenure/tenure/bench/nodes"
)

const goal = 0.9 // of the ideal rate

var (
	program = flag.String("tenure", "", "absolute path of the program to measure; empty builds the checkout")
	rounds  = flag.Int("rounds", 3, "how often a node is started and measured")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "sdk:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	root, err := filepath.Abs(".")
	if err != nil {
		return err
	}
	agent := filepath.Join(root, "bench/sdk/agent.py")
	if _, err := os.Stat(agent); err != nil {
		return fmt.Errorf("run this from the root of the checkout: %w", err)
	}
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
	c := nodes.Comparison{
		Servers: 1, Workloads: []nodes.Workload{{Conversations: 200, Wait: time.Second}},
		Rounds: max(*rounds, 1), Warm: 2 * time.Second, Slot: 4 * time.Second,
	}
	handler := []string{"env", "PYTHONPATH=" + filepath.Join(root, "sdk/python/src"), "python3", "-B", agent}
	figures, err := c.Run(ctx, nodes.MultiplexedHandler("python", *program, "", handler))
	if err != nil {
		return err
	}
	for i, f := range figures {
		if strings.HasSuffix(f.Name, "-over-ideal/rate") {
			figures[i].Goal = goal
		}
	}
	fmt.Fprint(os.Stdout, measure.Text(figures))
	return nil
}
