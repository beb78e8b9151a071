// Command sdk measures one process of the Python SDK that serves 200 conversations, each of which waits a second, beside
// the ideal rate. Run it from the root of the checkout:
//
//	go run ./test/bench/sdk
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/seat-tenure/tenure/test/bench/measure"
	"github.com/seat-tenure/tenure/test/bench/nodes"
)

var suite = nodes.Suite{
	Comparison: nodes.Comparison{Workloads: []nodes.Workload{{Conversations: 200, Wait: time.Second}}, Rounds: 3, Warm: 2 * time.Second, Slot: 4 * time.Second},
	Goals:      map[string]measure.Figure{"-over-ideal/rate": {Goal: 0.9}},
}

func main() {
	suite.Flags(flag.CommandLine)
	measure.Main(context.Background(), "sdk", run)
}

func run(ctx context.Context) error {
	root, err := filepath.Abs(".")
	if err != nil {
		return err
	}
	agent := filepath.Join(root, "test/bench/sdk/agent.py")
	if _, err := os.Stat(agent); err != nil {
		return fmt.Errorf("run this from the root of the checkout: %w", err)
	}
	handler := []string{"env", "PYTHONPATH=" + filepath.Join(root, "sdk/python/src"), "python3", "-B", agent}
	return suite.Single(ctx, func(c nodes.Comparison, program, profiles string) ([]measure.Figure, error) {
		c.Servers = max(c.Servers, 1)
		return c.Run(ctx, nodes.MultiplexedHandler("python", program, profiles, handler))
	})
}
