// Command temporal compares user code in a process of its own on Tenure, Temporal and Restate, in one run. It is a
// module of its own, so that Temporal's SDK is in no other build. `make bench ONLY=agents` gets the servers and runs it.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/seat-tenure/tenure/test/bench/measure"
	"github.com/seat-tenure/tenure/test/bench/nodes"
)

// serveWorker is the argument with which this program is the worker of the server whose
// address follows.
const serveWorker = "serve-worker"

var goals = map[string]measure.Figure{
	"mail/kept-over-restate/throughput": {Goal: 1.5},
	"mail/kept-over-restate/p50":        {Goal: 0.6, AtMost: true},
}

func main() {
	server := flag.String("server", "", "Temporal's command line program")
	restate := flag.String("restate", "", "absolute path of node_modules with Restate's server and SDK; empty leaves Restate out")
	out := flag.String("out", "", "file to write the figures to, as JSON")
	short := flag.Bool("short", false, "few rounds: whether it runs, not how fast")

	measure.Main(context.Background(), "temporal", func(ctx context.Context) error {
		if flag.Arg(0) == serveWorker {
			return work(flag.Arg(1))
		}
		return run(ctx, *server, *restate, *out, *short)
	})
}

func run(ctx context.Context, server, restate, out string, short bool) error {
	dir, err := os.MkdirTemp("", "tenure-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	program, err := nodes.Build(ctx, dir)
	if err != nil {
		return err
	}
	report := measure.Begin()
	peers := []nodes.Peer{nodes.KeptJavaScript(program), temporal(server)}
	if restate != "" {
		peers = append(peers, nodes.Restate(restate))
	}
	for name, program := range map[string]string{"temporal": server, "node": "node"} {
		version, err := nodes.Command(ctx, program, "--version").Output()
		if err != nil {
			return err
		}
		report.Machine.Modules[name] = strings.TrimSpace(string(version))
	}
	figures, err := nodes.ComparePeers(ctx, nodes.PeerRounds(short), goals, peers...)
	if err != nil {
		return err
	}
	report.Add(figures...)
	fmt.Fprint(os.Stdout, measure.Text(figures))
	if out == "" {
		return nil
	}
	return report.Save(out)
}
