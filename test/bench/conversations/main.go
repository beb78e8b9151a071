// Command conversations measures one role that serves many conversations at once, beside a Restate object for each, on one
// server and on three. `make bench ONLY=agents` gets Restate and runs it. Without -restate it measures Tenure alone:
//
//	go run ./test/bench/conversations -servers 1 -only 1000-1s -rounds 1 -profile profiles
//
// Tenure is measured twice: as it is by default, and with runner.opening set to false. -base adds an earlier build.
//
// With -service it measures a service beside the multiplexed program instead, as `make bench ONLY=service` does.
package main

import (
	"context"
	"flag"
	"time"

	"github.com/seat-tenure/tenure/test/bench/measure"
	"github.com/seat-tenure/tenure/test/bench/nodes"
)

var suite = nodes.Suite{
	Comparison: nodes.Comparison{
		Rounds: 3, Warm: 2 * time.Second, Slot: 4 * time.Second,
		// The one without a wait stores the most, so it comes last.
		Workloads: []nodes.Workload{{Conversations: 100, Wait: time.Second}, {Conversations: 1000, Wait: time.Second}, {Conversations: 64}},
	},
	Goals: map[string]measure.Figure{
		"/100-1s/tenure-over-ideal/rate":         {Goal: 0.95},
		"/1000-1s/tenure-over-ideal/rate":        {Goal: 0.95},
		"/1000-1s/tenure-over-restate/rate":      {Goal: 1.2},
		"/1000-1s/tenure-over-restate/added-p50": {Goal: 0.5, AtMost: true},
		"/1000-1s/tenure-over-restate/added-p99": {Goal: 0.5, AtMost: true},
		"/1000-1s/tenure-over-restate/cpu":       {Goal: 0.95, AtMost: true},
		"/1000-1s/no-opening-over-restate/cpu":   {Goal: 0.75, AtMost: true},
		"/64-0s/tenure-over-restate/rate":        {Goal: 1.5},
		"/service-over-tenure/rate":              {Goal: 0.9},
	},
}

var ws = flag.String("service", "", "absolute path of node_modules with ws: compares a service with the program, and leaves Restate out")

func main() {
	suite.Flags(flag.CommandLine)
	measure.Main(context.Background(), "conversations", func(ctx context.Context) error {
		if *ws != "" {
			suite.Name = "service" // so that the program's figures do not replace those that were taken beside Restate
			suite.WithoutRestate = true
		}

		return suite.Compare(ctx, contenders)
	})
}

func contenders(program, profiles, restate string) []nodes.System {
	systems := []nodes.System{nodes.Multiplexed(program, profiles)}
	if *ws != "" {
		return append(systems, nodes.Service(program, profiles, *ws))
	}
	systems = append(systems, nodes.WithoutOpening(program, profiles))
	if restate != "" {
		systems = append(systems, nodes.RestateObjects(restate))
	}

	return systems
}
