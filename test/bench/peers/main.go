// Command peers measures Tenure beside what users would pick instead, all in one run on
// one machine. It is a module of its own, so that no other build contains etcd.
//
//   - mail: a message that is stored, worked on and answered, beside a queue on plain
//     JetStream.
//
//   - leases: a claim beside a raw JetStream publish, the three-write lease of a NATS
//     key-value bucket, and etcd's lease transaction; with fsync and without.
//
//     cd test/bench/peers && go run .
//     cd test/bench/peers && go run . -only mail -short
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"time"

	"github.com/seat-tenure/tenure/test/bench/brokers"
	"github.com/seat-tenure/tenure/test/bench/leases"
	"github.com/seat-tenure/tenure/test/bench/measure"
	"github.com/seat-tenure/tenure/test/bench/nodes"
)

// overEtcd is the goal of a claim over etcd's transaction, with fsync.
const overEtcd = 1.5

// serveQueue is the argument with which this program serves the queue on JetStream.
const serveQueue = "serve-queue"

func main() {
	out := flag.String("out", "", "file to write the figures to, as JSON; figures of suites that are not run stay in it")
	only := flag.String("only", "", "the suite to run: mail, leases, or etcd (the leases of one server with fsync); all when empty")
	short := flag.Bool("short", false, "few rounds: whether it runs, not how fast")

	measure.Main(context.Background(), "peers", func(ctx context.Context) error {
		if flag.Arg(0) == serveQueue {
			return nodes.ServeJetStream(ctx)
		}
		return run(ctx, *out, *only, *short)
	})
}

func run(ctx context.Context, out, only string, short bool) error {
	suites := map[string]func(context.Context, bool) ([]measure.Figure, error){"mail": mail, "leases": claims, "etcd": besideEtcd}
	chosen := []string{"mail", "leases"}
	if only != "" {
		chosen = []string{only}
	}
	report := measure.Begin()
	if before, err := measure.Load(out); out != "" && err == nil {
		report.Figures = before.Figures
	}
	for _, name := range chosen {
		suite, ok := suites[name]
		if !ok {
			return fmt.Errorf("there is no suite %q; see -help", name)
		}
		figures, err := suite(ctx, short)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		report.Add(figures...)
		fmt.Fprint(os.Stdout, measure.Text(figures))
	}
	if out == "" {
		return nil
	}
	return report.Save(out)
}

// mailGoals are held against a queue that has no leases and no fences, and against a script.
var mailGoals = map[string]measure.Figure{
	"mail/tenure-over-plain-jetstream/throughput": {Goal: 0.9},
	"mail/tenure-over-plain-jetstream/p50":        {Goal: 1.6, AtMost: true},
	"mail/tenure-over-shell/throughput":           {Goal: 2, AtMost: true},
}

func mail(ctx context.Context, short bool) ([]measure.Figure, error) {
	dir, err := os.MkdirTemp("", "tenure-bench-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	program, err := nodes.Build(ctx, dir)
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	rounds := nodes.PeerRounds(short)
	rounds.Slot /= 2 // nothing here is compiled at run time
	return nodes.ComparePeers(ctx, rounds, mailGoals, nodes.Tenure(program), nodes.Shell(program), nodes.PlainJetStream(self, serveQueue))
}

func leaseRounds(short bool) measure.Rounds {
	rounds := measure.Rounds{Count: 5, Slot: 300 * time.Millisecond, Workers: leases.Writers}
	if short {
		rounds.Count, rounds.Slot = 2, 200*time.Millisecond
	}
	return rounds
}

func besideEtcd(ctx context.Context, short bool) ([]measure.Figure, error) {
	return compare(ctx, 1, true, leaseRounds(short))
}

func claims(ctx context.Context, short bool) (all []measure.Figure, err error) {
	rounds := leaseRounds(short)
	for _, replicas := range []int{1, 3} {
		for _, fsync := range []bool{false, true} {
			figures, err := compare(ctx, replicas, fsync, rounds)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", brokers.Conditions(replicas, fsync), err)
			}
			all = append(all, figures...)
		}
	}
	return all, nil
}

// compare measures all on fresh servers. etcd is one server, and is
// compared with one broker only.
func compare(ctx context.Context, replicas int, fsync bool, rounds measure.Rounds) ([]measure.Figure, error) {
	f, err := brokers.Start(ctx, replicas, fsync)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if replicas > 1 {
		return leases.Compare(ctx, f, rounds, nil)
	}
	client, stop, err := startEtcd(ctx, fsync)
	if err != nil {
		return nil, err
	}
	defer stop()
	etcd, err := transaction(ctx, client)
	if err != nil {
		return nil, err
	}
	goals := map[string]float64{}
	if fsync {
		goals[nameEtcd] = overEtcd
	}
	return leases.Compare(ctx, f, rounds, goals, etcd)
}
