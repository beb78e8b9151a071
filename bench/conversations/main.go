// Command conversations measures one role that serves many conversations at once, beside a Restate object for each, on one
// server and on three. `make bench-agents` gets Restate and runs it. Without -restate it measures Tenure alone:
//
//	go run ./bench/conversations -servers 1 -only 1000-1s -rounds 1 -profile profiles
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/bench/measure"
	"github.com/seat-tenure/tenure/bench/nodes"
)

// workloads are in the order in which they run. The one without a wait stores the most, so it comes last.
var workloads = []nodes.Workload{{Conversations: 100, Wait: time.Second}, {Conversations: 1000, Wait: time.Second}, {Conversations: 64}}

// goals are by the end of a figure's name.
var goals = map[string]measure.Figure{
	"/100-1s/tenure-over-ideal/rate":         {Goal: 0.95},
	"/1000-1s/tenure-over-restate/rate":      {Goal: 1.5},
	"/1000-1s/tenure-over-restate/added-p50": {Goal: 0.5, AtMost: true},
	"/1000-1s/tenure-over-restate/added-p99": {Goal: 0.5, AtMost: true},
	"/64-0s/tenure-over-restate/rate":        {Goal: 1.5},
}

var (
	restate  = flag.String("restate", "", "absolute path of node_modules with Restate's server and SDK; empty leaves Restate out")
	program  = flag.String("tenure", "", "absolute path of the program to measure; empty builds the checkout")
	profiles = flag.String("profile", "", "folder for CPU and heap profiles of each node, from the last round")
	servers  = flag.Int("servers", 0, "1 or 3; 0 for both")
	only     = flag.String("only", "", "workloads to run, by comma: 100-1s, 1000-1s, 64-0s; all when empty")
	rounds   = flag.Int("rounds", 3, "how often each system is started and measured")
	slot     = flag.Duration("slot", 4*time.Second, "how long a workload is measured")
	warm     = flag.Duration("warm", 2*time.Second, "how long it runs before that")
	out      = flag.String("out", "", "file to write the figures to, as JSON; those that are not measured stay in it")
	short    = flag.Bool("short", false, "one brief round: whether it runs, not how fast")
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "conversations:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	c, err := comparison()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "tenure-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	systems, err := contenders(ctx, dir)
	if err != nil {
		return err
	}
	version, err := nodes.Command(ctx, "node", "--version").Output()
	if err != nil {
		return fmt.Errorf("the handlers need Node.js: %w", err)
	}
	report := measure.Begin()
	report.Machine.Modules["node"] = strings.TrimSpace(string(version))
	if before, err := measure.Load(*out); err == nil {
		report.Figures = before.Figures
	}
	for _, c.Servers = range []int{1, 3} {
		if *servers != 0 && *servers != c.Servers {
			continue
		}
		figures, err := c.Run(ctx, systems...)
		if err != nil {
			return err
		}
		for i, f := range figures {
			goal := goals[strings.TrimPrefix(f.Name, fmt.Sprint("conversations/R", c.Servers))]
			figures[i].Goal, figures[i].AtMost = goal.Goal, goal.AtMost
		}
		fmt.Fprint(os.Stdout, measure.Text(figures))
		if report.Add(figures...); *out == "" {
			continue
		}
		if err := report.Save(*out); err != nil {
			return err
		}
	}
	return nil
}

// comparison checks the flags.
func comparison() (nodes.Comparison, error) {
	c := nodes.Comparison{Workloads: workloads, Rounds: *rounds, Warm: *warm, Slot: *slot}
	if *short {
		c.Rounds, c.Warm, c.Slot = 1, time.Second, 3*time.Second
	}
	if *only != "" {
		chosen := strings.Split(*only, ",")
		c.Workloads = slices.DeleteFunc(slices.Clone(workloads), func(w nodes.Workload) bool { return !slices.Contains(chosen, w.String()) })
		if len(c.Workloads) != len(chosen) {
			return c, fmt.Errorf("-only %s: choose from %v", *only, workloads)
		}
	}
	switch {
	case !slices.Contains([]int{0, 1, 3}, *servers):
		return c, errors.New("-servers: write 1 or 3")
	case c.Rounds < 1 || c.Slot <= 0:
		return c, errors.New("-rounds and -slot must be above zero")
	case *profiles != "" && *program != "":
		return c, errors.New("-profile needs a build of its own; leave -tenure out")
	case *out != "" && (*restate == "" || *profiles != ""):
		return c, errors.New("-out keeps comparisons only; add -restate, and leave -profile out")
	}
	return c, nil
}

// contenders builds the program into dir, unless one is given.
func contenders(ctx context.Context, dir string) (systems []nodes.System, err error) {
	switch {
	case *profiles != "":
		if *profiles, err = filepath.Abs(*profiles); err == nil {
			*program, err = nodes.BuildProfiled(ctx, dir, *profiles)
		}
	case *program == "":
		*program, err = nodes.Build(ctx, dir)
	}
	if systems = append(systems, nodes.Multiplexed(*program, *profiles)); *restate != "" {
		systems = append(systems, nodes.RestateObjects(*restate))
	}
	return systems, err
}
