// Command failover measures how long callers wait after a machine is lost, in Tenure and in Restate. Each machine is a
// network namespace. `make bench ONLY=failover` runs it, and `make interop ONLY=failover` and `make interop ONLY=load` run its tests.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/test/bench/measure"
)

var (
	program = flag.String("tenure", "", "absolute path of the program")
	restate = flag.String("restate", "", "absolute path of node_modules with Restate's server and SDK")
	patient = flag.Bool("patient", false, "give the seats failover: patient, so that they wait for the fleet's TTL. No file is written then")
	rounds  = flag.Int("rounds", 3, "how often each fault is done")
	only    = flag.String("only", "", "scenarios to run, by comma: parts of their names, such as 20ms or tenure/server; all when empty")
	kills   = flag.Bool("kills", false, "do only kills. No file is written then")
	out     = flag.String("out", "", "file to write the figures to, as JSON; those that are not measured stay in it")
)

// A scenario is one system that loses a machine again and again.
type scenario struct {
	system string        // tenure or restate
	loses  string        // a node without a replica; a server with leaders as elected; or one with all gathered on the first
	delay  time.Duration // of each packet between two machines
}

func (s scenario) String() string {
	return fmt.Sprintf("%dms/%s/%s", s.delay.Milliseconds(), s.system, s.loses)
}

// goals are in seconds, by the end of a figure's name.
var goals = map[string]float64{
	"tenure/node/lost": 2, "tenure/node/healthy": 1,
	"tenure/server/lost": 2, "tenure/server/healthy": 1,
	"tenure/gathered/lost": 2, "tenure/gathered/healthy": 1,
}

func main() {
	measure.Main(context.Background(), "failover", run)
}

// delays are those of the networks. Their scenarios mostly wait, so one of each runs at a time.
var delays = []time.Duration{0, 20 * time.Millisecond}

func run(ctx context.Context) error {
	if *kills {
		faults = []fault{kill}
	}

	var chosen []scenario
	for _, delay := range delays {
		for _, s := range []scenario{{"tenure", "server", delay}, {"tenure", "node", delay}, {"tenure", "gathered", delay}, {"restate", "server", delay}} {
			if slices.ContainsFunc(strings.Split(*only, ","), s.matches) {
				chosen = append(chosen, s)
			}
		}
	}
	if len(chosen) == 0 || *rounds < 1 || !filepath.IsAbs(*program) {
		return errors.New("-tenure needs an absolute path, -only must match a scenario, and -rounds must be above zero")
	}
	dir, err := os.MkdirTemp("", "tenure-failover-")
	if err != nil {
		return err
	}
	report := measure.Begin()
	if before, err := measure.Load(*out); err == nil {
		report.Figures = slices.DeleteFunc(before.Figures, func(f measure.Figure) bool { // a scenario that fails has none
			return slices.ContainsFunc(chosen, func(s scenario) bool { return strings.Contains(f.Name, "/"+s.String()+"/") })
		})
	}
	outages, errs := make([]map[fault][]outage, len(chosen)), make([]error, len(chosen))
	var running sync.WaitGroup
	for _, delay := range delays {
		running.Go(func() {
			for i, s := range chosen {
				if s.delay == delay {
					outages[i], errs[i] = s.run(ctx, filepath.Join(dir, s.String()))
				}
			}
		})
	}
	running.Wait()
	for i, s := range chosen {
		if errs[i] != nil {
			errs[i] = fmt.Errorf("%v: %w", s, errs[i])
			continue
		}
		figures := s.figures(outages[i])
		fmt.Fprint(os.Stdout, measure.Text(figures))
		report.Add(figures...)
	}
	published := !*patient && !*kills
	if *out != "" && published && ctx.Err() == nil && slices.Contains(errs, nil) { // else the figures before stay
		errs = append(errs, report.Save(*out))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("%w\nthe logs are in %s", err, dir)
	}
	return os.RemoveAll(dir)
}

// matches reports whether the name has part between two slashes or its ends.
func (s scenario) matches(part string) bool {
	return part == "" || strings.Contains("/"+s.String()+"/", "/"+part+"/")
}

// A blow is one fault of a scenario.
type blow struct {
	fault  fault
	server int
}

func (s scenario) run(ctx context.Context, dir string) (map[fault][]outage, error) {
	var blows []blow
	for round := range *rounds {
		for i, f := range faults {
			blows = append(blows, blow{f, (round + i) % servers}) // in three rounds each server meets each fault
		}
	}
	perSystem := len(blows)
	if s.system == "restate" { // it does not always become whole again
		perSystem = 1
	}
	outages := map[fault][]outage{}
	for i, some := range slices.Collect(slices.Chunk(blows, perSystem)) {
		if err := s.deal(ctx, filepath.Join(dir, strconv.Itoa(i)), some, outages); err != nil {
			return nil, err
		}
	}
	return outages, nil
}

// deal starts a new system, deals it the blows, and adds what callers saw to outages.
func (s scenario) deal(ctx context.Context, dir string, blows []blow, outages map[fault][]outage) error {
	machines := servers
	if s.loses == "node" {
		machines++
	}
	n, err := newNetwork(ctx, dir, machines, s.delay)
	if err != nil {
		return err
	}
	defer n.close()
	struck, err := s.start(ctx, n)
	if err != nil {
		return err
	}
	for _, b := range blows {
		victim := n.machines[b.server]
		switch s.loses {
		case "node":
			victim = n.machines[servers]
		case "gathered":
			if _, err := awaitSpread(ctx, struck, n.machines); err != nil { // until then, streams may be missing
				return err
			}
			if err := (fleet{n}).gather(ctx, n.machines[0]); err != nil {
				return err
			}
		}
		o, err := strike(ctx, struck, n.machines, victim, b.fault)
		if err != nil {
			return fmt.Errorf("%s of %s: %w", b.fault, victim.id, err)
		}
		fmt.Fprintf(os.Stderr, "%s %v: %s of %s: lost seat %.1f s, healthy seats %.1f s\n",
			time.Now().Format(time.TimeOnly), s, b.fault, victim.id, o.lost.Seconds(), o.healthy.Seconds())
		outages[b.fault] = append(outages[b.fault], o)
	}
	return nil
}

func (s scenario) start(ctx context.Context, n *network) (system, error) {
	if s.system == "restate" {
		return startCluster(ctx, n, *restate)
	}
	provider, err := n.serve(ctx, http.HandlerFunc(instantModel))
	if err != nil {
		return nil, err
	}

	var flags []string
	if s.loses == "server" {
		flags = []string{"--stream-cluster-leaders", "elected"}
	}

	return startFleet(ctx, n, *program, company(provider, len(n.machines), "", ""), flags...)
}

// figures has the median and the range for each fault and for all together, and the worst of all.
func (s scenario) figures(outages map[fault][]outage) (figures []measure.Figure) {
	add := func(name string, seconds ...float64) {
		f := measure.Figure{Name: fmt.Sprintf("failover/%v/%s", s, name), Unit: "s", Value: measure.Round(measure.Median(seconds))}
		if len(seconds) > 1 {
			f.Low, f.High = measure.Round(slices.Min(seconds)), measure.Round(slices.Max(seconds))
		}
		f.Goal, f.AtMost = goals[s.system+"/"+s.loses+"/"+name]
		figures = append(figures, f)
	}
	addAll := func(seat string, wait func(outage) time.Duration) {
		var all []float64
		for _, f := range faults {
			first := len(all)
			for _, o := range outages[f] {
				all = append(all, wait(o).Seconds())
			}
			add(seat+"-"+string(f), all[first:]...)
		}
		add(seat, all...)
		add(seat+"-worst", slices.Max(all))
	}
	addAll("lost", func(o outage) time.Duration { return o.lost })
	addAll("healthy", func(o outage) time.Duration { return o.healthy })
	unanswered := measure.Figure{Name: fmt.Sprintf("failover/%v/unanswered", s), Unit: "messages"}
	for _, f := range faults {
		for _, o := range outages[f] {
			unanswered.Value += float64(o.unanswered)
		}
	}
	return append(figures, unanswered)
}
