package damage_test

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

var (
	roundCount = flag.Int("rounds", 20, "how many times a file is damaged")
	seed       = flag.Uint64("seed", 1, "chooses the server, the file and the place of each round")
)

// comparisonTakes is how long the trial waits for a finding that the design does not promise. The servers' comparison
// needs about ten seconds to see that whole records are gone.
const comparisonTakes = 15 * time.Second

// A state is what a server does while its file is damaged.
type state string

const (
	stopped state = "stopped"
	killed  state = "killed"
	running state = "running"
)

var states = []state{stopped, killed, running}

var targets = []target{mailBlock, streamBlock, raftBlock, snapshot}

type round struct {
	state  state
	target target
	cut    bool
}

// plan has the states take turns. Each meets every target with a flip and with a cut, before it meets one again.
func plan(random *rand.Rand, count int) (rounds []round) {
	left := map[state][]int{}
	for i := range count {
		s := states[i%len(states)]
		if len(left[s]) == 0 {
			left[s] = random.Perm(2 * len(targets))
		}

		pick := left[s][0]
		left[s] = left[s][1:]
		rounds = append(rounds, round{state: s, target: targets[pick/2], cut: pick%2 == 1})
	}

	return rounds
}

// A history is what the trial knows of one server.
type history struct {
	findings int  // its lines logDamaged that a round explains
	mends    int  // that it has completed
	suspect  bool // it was damaged since the last mend, and has not found that
}

// A tally counts the rounds of one state.
type tally struct{ rounds, promised, mended int }

type trial struct {
	auditor
	histories map[*server]*history
	tallies   map[state]*tally
	hit       map[target]bool
	late      int // mends after their round
}

func TestFlipsAndCuts(t *testing.T) {
	needProgram(t)
	tr := &trial{
		auditor:   auditor{fleet: startFleet(t, *program, 3)},
		histories: map[*server]*history{},
		hit:       map[target]bool{},
		tallies:   map[state]*tally{stopped: {}, killed: {}, running: {}},
	}
	for _, s := range tr.servers {
		tr.histories[s] = &history{}
	}
	defer tr.report()

	tr.keepApproving()
	stopOrdering := tr.keepOrdering()
	for i, r := range plan(rand.New(rand.NewPCG(*seed, 0)), *roundCount) {
		// The files differ from run to run. With a source for each round, that does not change the later rounds.
		random := rand.New(rand.NewPCG(*seed, uint64(i+1)))
		tr.play(i+1, r, random)
	}

	if *roundCount >= 20 && len(tr.hit) < len(targets) {
		t.Errorf("only these kinds of files were damaged: %v", tr.hit)
	}

	stopOrdering()
	tr.finish()
	tr.inspect()
	tr.explainFindings()
	for _, s := range tr.servers {
		tr.checkAsLeader(s)
	}
}

// play damages one server, sees what becomes of that, and checks its copy.
func (tr *trial) play(number int, r round, random *rand.Rand) {
	tr.awaitWork()
	tr.explainFindings()
	victim := tr.servers[random.IntN(len(tr.servers))]
	role := "a follower"
	if tr.checkLeads(victim) == nil {
		role = "the leader"
	}

	switch r.state {
	case stopped:
		tr.stop(victim)
	case killed:
		victim.Kill()
	case running:
	}
	h := tr.harm(victim, r.target, r.cut, random)
	tr.T.Logf("round %d: %s, %s, is %s: %s", number, victim.ID, role, r.state, h)
	tr.histories[victim].suspect = true
	tr.hit[h.target] = true

	count := tr.tallies[r.state]
	count.rounds++
	if tr.awaitFinding(victim, r.state, h) {
		count.promised++
	}
	if tr.hasFound(victim) {
		tr.seeMended(victim)
		count.mended++
	} else {
		tr.T.Logf("round %d: the damage was not found, and did not have to be", number)
	}

	tr.awaitCurrent()
	tr.checkAsLeader(victim)
}

// awaitWork waits until the fleet has taken more mail for each seat, an approval and a note.
func (tr *trial) awaitWork() {
	before := tr.owed()
	tr.await("the fleet is at work", func() error {
		now := tr.owed()
		switch {
		case len(now.mail) < len(before.mail)+len(seats):
			return errors.New("it takes no mail")
		case len(now.notes) == len(before.notes):
			return errors.New("it stores no note")
		case len(now.approvals) == len(before.approvals):
			return errors.New("it takes no approval")
		}

		return nil
	})
}

// awaitFinding starts the server again if it has ended, and gives it time to find the harm. It reports whether the
// design promises that, in which case the test fails without a finding.
func (tr *trial) awaitFinding(s *server, during state, h harm) (promised bool) {
	promised = true
	if during == killed {
		var err error
		promised, err = h.unlikeACrash()
		tr.Check(err)
	}
	if during != running {
		tr.start(s)
	}

	tr.await("the damage is found, or need not be", func() error {
		switch {
		case tr.hasFound(s):
		case during == running && !h.visible():
			promised = false
		case during == running || !s.Admin.Ready(tr.T.Context()):
			return fmt.Errorf("%s has not logged %s", s.ID, logDamaged)
		case promised:
			tr.T.Fatalf("%s has started with its damaged file", s.ID)
		}

		return nil
	})

	_ = poll.For(tr.T.Context(), comparisonTakes, trialsite.Pause, func() error { // the caller asks hasFound
		if !tr.hasFound(s) {
			return errors.New("there is no finding")
		}

		return nil
	})

	return promised
}

func (tr *trial) hasFound(s *server) bool {
	return len(s.logged(logDamaged)) > tr.histories[s].findings
}

// seeMended follows a finding to its end.
func (tr *trial) seeMended(s *server) {
	h := tr.histories[s]
	tr.T.Log(s.logged(logDamaged)[h.findings])
	tr.awaitMend(s, h.mends)
	*h = history{findings: len(s.logged(logDamaged)), mends: h.mends + 1}
}

// explainFindings fails at a finding of a server that was whole. One whose damage went unnoticed in its round may still
// find it, and is then mended before another server is damaged.
func (tr *trial) explainFindings() {
	for _, s := range tr.servers {
		h := tr.histories[s]
		if !tr.hasFound(s) {
			continue
		}
		if !h.suspect {
			tr.T.Fatalf("%s has raised a false alarm: %q", s.ID, s.logged(logDamaged)[h.findings:])
		}

		tr.seeMended(s)
		tr.awaitCurrent()
		tr.late++
	}
}

func (tr *trial) report() {
	var all tally
	for _, s := range states {
		count := tr.tallies[s]
		tr.T.Logf("%s: %d of %d rounds ended in a mend, and %d had to", s, count.mended, count.rounds, count.promised)
		all.rounds += count.rounds
		all.mended += count.mended
	}

	tr.T.Logf("seed %d: %d of %d rounds ended in a mend, and %d mends came after their round", *seed, all.mended, all.rounds, tr.late)
}
