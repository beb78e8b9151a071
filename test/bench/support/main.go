// Command support measures the work of a support desk: a model that streams, calls a tool and has a history. It runs that
// on Tenure, on Tenure with previews and on Restate, on one server and on three. `make bench ONLY=support` gets Restate and runs
// it. Without -restate it measures Tenure alone:
//
//	go run ./test/bench/support -servers 1 -only 1000-3s -rounds 1 -profile profiles
//
// With -stored it measures instead how the cost grows with the customers that a seat has had.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/test/bench/measure"
	"github.com/seat-tenure/tenure/test/bench/nodes"
)

var (
	suite = nodes.Suite{
		Comparison: nodes.Comparison{
			Name: "support", Message: message, Rounds: 5, Warm: turnTakes, Slot: turnsOfCustomer * turnTakes,
			Workloads: []nodes.Workload{{Conversations: 200, Wait: turnTakes}, {Conversations: 1000, Wait: turnTakes}},
		},
		Goals: map[string]measure.Figure{
			"/200-3s/tenure/added-p50":          {Goal: 30, AtMost: true},
			"/1000-3s/tenure-over-restate/rate": {Goal: 1.5},
			"/1000-3s/tenure-over-restate/cpu":  {Goal: 0.6, AtMost: true},
			"/1000-3s/previews-over-tenure/cpu": {Goal: 1.1, AtMost: true},
			"/archive-over-tenure/cpu":          {Goal: 1.05, AtMost: true},
			"/archive-over-tenure/rate":         {Goal: 0.95},
		},
	}
	previews = flag.Bool("previews", true, "also measure Tenure with customers who ask for previews")
	archive  = flag.Bool("archive", false, "also measure Tenure with the archive on")
	stored   = flag.String("stored", "", "numbers of customers, rising and by comma, such as 10000,100000")
	seeds    = flag.String("seeds", "", "folder that keeps the data for -stored between runs; empty for a temporary one")
)

// company has one seat, whose tool that writes has a rule.
const company = `company: {name: Shop}
providers: {mock: {api: openai-chat, url: "http://` + mocksAt + `/v1"}}
servers: {shop: {url: "http://` + mocksAt + `/mcp"}}
roles:
  - handle: %s
    concurrency: 1000
    servers: [shop]
    rules: [{tool: shop__note, when: "args.order < 0", then: deny}]
    memory: {scope: sender}
    budget: {usd: {day: 1000000}}
    runner: {model: {style: chat, provider: mock, name: m, price: {input: 3, output: 15}, prompt: Answer our customers.}}
`

func main() {
	suite.Flags(flag.CommandLine)
	measure.Main(context.Background(), "support", run)
}

func run(ctx context.Context) error {
	var m mocks
	stop, err := m.serve(ctx)
	if err != nil {
		return err
	}
	defer stop()
	desk := func(program, profiles string) nodes.Desk {
		return nodes.Desk{Program: program, Profiles: profiles, Company: fmt.Sprintf(company, nodes.Seat(0)), LastWord: lastWord}
	}
	if *stored != "" {
		sizes, err := rising(*stored)
		if err != nil {
			return err
		}
		return suite.Single(ctx, func(c nodes.Comparison, program, profiles string) ([]measure.Figure, error) {
			return desk(program, profiles).Stored(ctx, c, nodes.Seeding{Dir: *seeds, Sizes: sizes, Body: quickMessage, Move: time.Second})
		})
	}
	return suite.Compare(ctx, func(program, profiles, restate string) []nodes.System {
		systems := []nodes.System{desk(program, profiles).System("tenure", false)}
		if restate != "" { // after Tenure, whose prompt and tools it takes
			systems = append(systems, nodes.RestateHandler(restate, m.restateAgent, lastWord))
		}
		if *previews {
			with := desk(program, profiles).System("previews", true)
			with.Variant = true
			systems = append(systems, with)
		}
		if *archive {
			systems = append(systems, desk(program, profiles).Archiving("archive"))
		}

		return systems
	})
}

func rising(list string) (sizes []int, err error) {
	last := 0
	for word := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(word)
		if err != nil || n <= last {
			return nil, errors.New("-stored: write rising numbers, such as 10000,100000")
		}
		sizes, last = append(sizes, n), n
	}
	return sizes, nil
}
