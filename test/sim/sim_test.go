package sim_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/test/sim"
)

var (
	seeds    = flag.Int("sim.seeds", 2, "how many seeds to play, at least")
	seed     = flag.Uint64("sim.seed", 1, "the first of them")
	lasting  = flag.Duration("sim.for", 0, "go on with further seeds for that long")
	atOnce   = flag.Int("sim.parallel", 2, "how many fleets to run at a time")
	save     = flag.String("sim.save", "", "directory for the story of a seed that failed")
	minimise = flag.Bool("sim.minimise", true, "make the script of a seed that failed smaller")

	// A rare fault takes hours to minimise, and the test's timeout would bury its report under the stacks of a fleet.
	minimiseFor = flag.Duration("sim.minimise-for", 2*time.Minute, "how long to minimise a failing script")
)

// tries is how often a script is played before it is said not to fail: a seed
// decides the script, not which goroutine goes first.
const tries = 3

// TestSeeds draws what befalls fleets, and proves that they keep what the Judge
// asks all the same, that their histories pass the audit, and that each fleet
// comes to rest with every seat held once and all mail done, soon after things
// went well again (L1, L2, A1, A3, F2, D4, K1, R1).
func TestSeeds(t *testing.T) {
	var next atomic.Uint64
	total := sum{granted: map[sim.Verb]int{}}
	next.Store(*seed)
	began := time.Now()
	var workers sync.WaitGroup
	for range *atOnce {
		workers.Go(func() {
			for !t.Failed() {
				n := next.Add(1) - 1
				if n >= *seed+uint64(*seeds) && time.Since(began) >= *lasting {
					return
				}
				t.Run(fmt.Sprint("seed=", n), func(t *testing.T) { total.add(playOrMinimise(t, sim.Draw(n))) })
			}
		})
	}
	workers.Wait()
	took := time.Since(began)
	t.Logf("%v in %v, %.1f a second", &total, took.Round(time.Millisecond), float64(total.seeds)/took.Seconds())
	if !t.Failed() && total.seeds < *seeds {
		t.Errorf("%d seeds were played, %d at least were asked for", total.seeds, *seeds)
	}
	if missing := total.missing(); !t.Failed() && len(missing) > 0 {
		t.Errorf("these seeds prove little: the judge saw no %s", strings.Join(missing, ", no "))
	}
}

// playOrMinimise plays the script of a seed, and makes a story of it if it fails.
func playOrMinimise(t *testing.T, s sim.Script) outcome {
	out := once(t, s)
	if len(out.faults) == 0 {
		return out
	}
	out.report(t)
	if *minimise {
		began := time.Now()
		s = sim.Minimise(s, func(try sim.Script) bool {
			for i := 0; i < tries && time.Since(began) < *minimiseFor; i++ {
				if len(once(t, try).faults) > 0 {
					return true
				}
			}
			return false
		})
	}
	t.Errorf("seed %d fails with this script:\n%v", s.Seed, s)
	if *save != "" {
		file := filepath.Join(*save, fmt.Sprintf("sim-seed-%d.story", s.Seed))
		if err := os.WriteFile(file, []byte(s.String()), 0o644); err != nil {
			t.Error(err)
		}
	}
	return out
}

// report fails t. The faults come first, since the log has thousands of lines and is often cut off.
func (o outcome) report(t *testing.T) {
	t.Helper()
	t.Errorf("%s: %s", t.Name(), strings.Join(o.faults, "\n"))
	t.Logf("log of the fleet:\n%s", strings.Join(o.log, "\n"))
}

// once plays a script in a bubble of its own.
func once(t *testing.T, s sim.Script) (out outcome) {
	synctest.Test(t, func(t *testing.T) { out = play(t, s) })
	return out
}

// TestStories plays what once went wrong, and what is worth seeing again.
func TestStories(t *testing.T) {
	files, err := filepath.Glob("../../testdata/stories/sim-*.story")
	if err != nil || len(files) == 0 {
		t.Fatalf("no stories (%v)", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".story"), func(t *testing.T) {
			t.Parallel()
			text, err := os.Open(file)
			if err != nil {
				t.Fatal(err)
			}
			defer text.Close()
			s, err := sim.Parse(text)
			if err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			if out := once(t, s); len(out.faults) > 0 {
				out.report(t)
			}
		})
	}
}

// sum adds up outcomes.
type sum struct {
	mu      sync.Mutex
	seeds   int
	tally   sim.Tally
	granted map[sim.Verb]int
	longest time.Duration
}

// enough returns how many seeds have some of everything. The first 60 are known to. They use up a cap only about five
// times, so 60 others could miss that by chance.
func enough() int {
	if *seed == 1 {
		return 60
	}

	return 200
}

// missing lists what did not happen in any seed, though it should have.
func (s *sum) missing() (all []string) {
	seen := map[string]int{"turn": s.tally.Turns, "call or effect of a turn": s.tally.Deeds - s.tally.Turns, "mail": s.tally.Mails}
	seen["question"] = s.tally.Questions
	if s.seeds >= enough() {
		seen[string(archivedCall)] = s.granted[archivedCall]
		seen[string(caughtArchiver)] = s.granted[caughtArchiver]

		seen["backup"] = s.granted["backup"]
		seen["quick failover of a silent node"] = s.granted[sim.Failover]
		seen["seat that was taken after a revocation"] = s.tally.Pulses.Taken
		seen["pulse that was renewed after its lapse"] = s.tally.Pulses.Resumed
		seen["turn beside another"] = s.tally.Overlaps
		seen["outside call"] = s.tally.Calls
		seen["cap that was used up"] = s.tally.Capped
		seen["job"] = s.tally.Jobs
		seen["seat that woke"] = s.tally.Woken
		seen["takeover on a witness's word"] = s.tally.Witnessed
		seen["reflection"] = s.tally.Reflections
		seen["post to Slack"] = s.tally.Posts
		seen["turn that was run again"] = s.tally.Reruns
		seen["pass of an integration"] = s.granted[sim.Unreadable]
		taken := s.tally.Takings
		seen["taking that met a running turn"], seen["escalation that nobody answered"] = taken.Stopping, taken.Lapsed
		seen["taking that met a move"], seen["taking that met a kill"] = taken.Moved, taken.Orphaned
		seen["mail that a person answered"], seen["turn on mail that was kept"] = taken.Answered, taken.Resent
		for _, verb := range []sim.Verb{sim.Take, sim.Reply, sim.Erase, sim.Upgrade, sim.Move, sim.Release, sim.Fence, sim.Pause, sim.Drop, sim.Cordon, sim.Drain, sim.Interrupt, sim.Expel} {
			seen[string(verb)+" that a node accepted"] = s.granted[verb]
		}
	}
	for _, what := range slices.Sorted(maps.Keys(seen)) {
		if seen[what] == 0 {
			all = append(all, what)
		}
	}
	return all
}

func (s *sum) add(o outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seeds++
	s.longest = max(s.longest, o.rested)
	for verb, n := range o.granted {
		s.granted[verb] += n
	}
	s.tally.Takings.Add(o.tally.Takings)
	s.tally.Pulses.Add(o.tally.Pulses)
	s.tally.Mails += o.tally.Mails
	s.tally.Posts += o.tally.Posts
	s.tally.Questions += o.tally.Questions
	s.tally.Reflections += o.tally.Reflections
	s.tally.AskTimeouts += o.tally.AskTimeouts
	s.tally.IDsInUse += o.tally.IDsInUse
	s.tally.Overlaps += o.tally.Overlaps
	s.tally.Calls += o.tally.Calls
	s.tally.Capped += o.tally.Capped
	s.tally.Jobs += o.tally.Jobs
	s.tally.Witnessed += o.tally.Witnessed
	s.tally.Woken += o.tally.Woken
	s.tally.Turns += o.tally.Turns
	s.tally.Deeds += o.tally.Deeds
	s.tally.Tenures += o.tally.Tenures
	s.tally.Reruns += o.tally.Reruns
	s.tally.Duplicated += o.tally.Duplicated
}

func (s *sum) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return fmt.Sprintf("%d seeds: %d mails, %d questions (%d timed out), %d jobs, %d reflections, %d turns (%d beside another) with %d deeds and %d outside calls, %d caps used up, %d tenures (%d leases taken on a witness's word), %d turns run again and reported, %d deeds duplicated by uncounted pauses; takings %+v; pulses %+v; nodes accepted %v; at rest after %v at the latest",
		s.seeds, s.tally.Mails, s.tally.Questions, s.tally.AskTimeouts, s.tally.Jobs, s.tally.Reflections, s.tally.Turns, s.tally.Overlaps, s.tally.Deeds-s.tally.Turns, s.tally.Calls, s.tally.Capped, s.tally.Tenures, s.tally.Witnessed, s.tally.Reruns, s.tally.Duplicated, s.tally.Takings, s.tally.Pulses, s.granted, s.longest.Round(time.Millisecond))
}
