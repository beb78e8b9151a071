// Command bench measures what Tenure does, each figure with what it is compared
// with in the same run, and writes them as text and as JSON. What its figures
// mean is in docs/benchmarks.md. The comparison with etcd is a program of its own
// in test/bench/peers, whose modules the product does not need.
//
//	go run ./test/bench -out docs/bench/tenure.json
//	go run ./test/bench -only leases,rebuild -short
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/test/bench/brokers"
	"github.com/seat-tenure/tenure/test/bench/leases"
	"github.com/seat-tenure/tenure/test/bench/measure"
	"github.com/seat-tenure/tenure/test/bench/nodes"
	"github.com/seat-tenure/tenure/test/bench/rebuild"
)

// suite is what can be chosen with -only.
type suite struct {
	name string
	run  func(ctx context.Context, short bool) ([]measure.Figure, error)
}

var suites = []suite{
	{"leases", onEach(comparing)}, {"renew", onEach(renewing)}, {"takeover", onEach(takingOver)},
	{"rebuild", rebuilding}, {"move", moving}, {"nodes", onBuild(running)},
	{"cold", onBuild(startingCold)}, {"version", onBuild(printingVersion)},
}

func main() {
	out := flag.String("out", "", "file to write the figures to, as JSON; figures of suites that are not run stay in it")
	only := flag.String("only", "", "suites to run, by comma: leases, renew, takeover, rebuild, move, nodes, cold, version; all when empty. With -base: restart, serial or version")
	base := flag.String("base", "", "measure this build against that of the commit, or the program at this absolute path, and nothing else")
	short := flag.Bool("short", false, "small sizes and few rounds: whether it runs, not how fast")

	measure.Main(context.Background(), "bench", func(ctx context.Context) error {
		if *base != "" {
			return compare(ctx, *base, *only, *short)
		}
		return run(ctx, *out, *only, *short)
	})
}

func run(ctx context.Context, out, only string, short bool) error {
	report := measure.Begin()
	if before, err := measure.Load(out); out != "" && err == nil {
		report.Figures = before.Figures
	}
	chosen := strings.Split(only, ",")
	for _, name := range chosen {
		if only != "" && !slices.ContainsFunc(suites, func(s suite) bool { return s.name == name }) {
			return fmt.Errorf("there is no suite %q; see -help", name)
		}
	}
	for _, s := range suites {
		if only != "" && !slices.Contains(chosen, s.name) {
			continue
		}
		figures, err := s.run(ctx, short)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		report.Add(figures...)
		fmt.Fprint(os.Stdout, measure.Text(figures))
		if out == "" {
			continue
		}
		if err := report.Save(out); err != nil { // a later suite may fail
			return err
		}
	}
	return nil
}

// compare measures the build of the checkout and that of a commit in turn.
func compare(ctx context.Context, commit, only string, short bool) error {
	dir, err := os.MkdirTemp("", "tenure-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	this, err := nodes.Build(ctx, dir)
	if err != nil {
		return err
	}
	base := commit
	if !filepath.IsAbs(base) {
		if base, err = nodes.BuildBase(ctx, dir, commit); err != nil {
			return err
		}
	}
	rounds, seats, many, mails := 3, 500, 10_000, 200
	if short {
		rounds, seats, many, mails = 1, 20, 20, 5
	}
	var figures []measure.Figure
	switch only {
	case "restart":
		figures, err = nodes.CompareRestarts(ctx, this, base, rounds, many)
	case "version":
		figures, err = nodes.CompareVersions(ctx, this, base)
	case "serial": // seats that run one turn at a time, with the runner that hides nothing of the engine's cost
		before, goals := nodes.Tenure(base), map[string]measure.Figure{"mail/tenure-over-base/throughput": {Goal: 0.95}}
		before.Name = "base"
		figures, err = nodes.ComparePeers(ctx, nodes.PeerRounds(short), goals, nodes.Tenure(this), before)
	case "":
		figures, err = nodes.Compare(ctx, this, base, rounds, seats, mails)
	default:
		err = fmt.Errorf("there is no comparison %q; name one of restart, serial and version, or none", only)
	}
	if err != nil {
		return err
	}
	fmt.Fprint(os.Stdout, measure.Text(figures))
	for _, f := range figures {
		if !short && !f.Met() {
			return fmt.Errorf("%s: this build reaches %v of %s, and should reach %v", f.Name, f.Value, commit, f.Goal)
		}
	}
	return nil
}

// onEach runs a suite on one server and on three, without fsync and with.
func onEach(suite func(ctx context.Context, f *brokers.Fleet, short bool) ([]measure.Figure, error)) func(context.Context, bool) ([]measure.Figure, error) {
	return func(ctx context.Context, short bool) (all []measure.Figure, err error) {
		for _, replicas := range []int{1, 3} {
			for _, fsync := range []bool{false, true} {
				f, err := brokers.Start(ctx, replicas, fsync)
				if err != nil {
					return nil, err
				}
				figures, err := suite(ctx, f, short)
				f.Close()
				if err != nil {
					return nil, fmt.Errorf("%s: %w", brokers.Conditions(replicas, fsync), err)
				}
				all = append(all, figures...)
			}
		}
		return all, nil
	}
}

func rounds(short bool) measure.Rounds {
	if short {
		return measure.Rounds{Count: 2, Slot: 200 * time.Millisecond, Workers: leases.Writers}
	}
	return measure.Rounds{Count: 9, Slot: 500 * time.Millisecond, Workers: leases.Writers}
}

func comparing(ctx context.Context, f *brokers.Fleet, short bool) ([]measure.Figure, error) {
	return leases.Compare(ctx, f, rounds(short), nil)
}

func renewing(ctx context.Context, f *brokers.Fleet, short bool) ([]measure.Figure, error) {
	if short {
		return leases.Renewing(ctx, f, rounds(short), 1000)
	}
	return leases.Renewing(ctx, f, rounds(short), 10_000)
}

func takingOver(ctx context.Context, f *brokers.Fleet, short bool) ([]measure.Figure, error) {
	return leases.TakingOver(ctx, f, rounds(short), 1000)
}

func rebuilding(ctx context.Context, short bool) ([]measure.Figure, error) {
	f, err := brokers.Start(ctx, 1, false)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if short {
		return rebuild.Measure(ctx, f, 2, 50_000)
	}
	return rebuild.Measure(ctx, f, 2, 1_000_000)
}

func moving(ctx context.Context, short bool) ([]measure.Figure, error) {
	if short {
		return nodes.Moves(ctx, 1)
	}
	return nodes.Moves(ctx, 5)
}

// onBuild runs a suite on the program that it builds from the checkout.
func onBuild(suite func(ctx context.Context, program string, short bool) ([]measure.Figure, error)) func(context.Context, bool) ([]measure.Figure, error) {
	return func(ctx context.Context, short bool) ([]measure.Figure, error) {
		dir, err := os.MkdirTemp("", "tenure-bench-")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir)

		program, err := nodes.Build(ctx, dir)
		if err != nil {
			return nil, err
		}

		return suite(ctx, program, short)
	}
}

// startingCold changes the seats and then the nodes, so that the figures show how the cost grows with each.
func startingCold(ctx context.Context, program string, short bool) (all []measure.Figure, _ error) {
	sizes := []struct{ nodes, seats int }{{4, 2500}, {4, 10_000}, {10, 10_000}}
	if short {
		sizes = []struct{ nodes, seats int }{{3, 100}}
	}

	for _, size := range sizes {
		figures, err := nodes.ColdStart(ctx, program, size.nodes, size.seats)
		if err != nil {
			return nil, fmt.Errorf("%d nodes, %d seats: %w", size.nodes, size.seats, err)
		}
		all = append(all, figures...)
	}

	return all, nil
}

func printingVersion(ctx context.Context, program string, _ bool) ([]measure.Figure, error) {
	return nodes.Version(ctx, program)
}

func running(ctx context.Context, program string, short bool) ([]measure.Figure, error) {
	sizes := nodes.Sizes{Few: 100, Many: 10_000, Idle: 15 * time.Second, Pages: 1000, Mails: 200}
	if short {
		sizes = nodes.Sizes{Few: 10, Many: 200, Idle: 2 * time.Second, Pages: 20, Mails: 10}
	}
	return nodes.Measure(ctx, program, sizes)
}
