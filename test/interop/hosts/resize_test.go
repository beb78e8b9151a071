package hosts_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// Of the five servers, one of the first three and one of the added two leave.
var (
	three   = []string{"a", "b", "c"}
	five    = []string{"a", "b", "c", "d", "g"}
	leaving = []string{"a", "g"}
	staying = []string{"b", "c", "d"}
)

func without(ids []string, id string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(other string) bool { return other == id })
}

func TestResizeSurvivesAKillAtEachStep(t *testing.T) {
	isolated(t, func(f *fleet) {
		f.found(time.Now())

		f.addServers("d", "g")
		f.job("grow with kills", func() { f.resizeWithKills(five, 0) })
		f.stop(leaving...)
		f.job("shrink with kills", func() { f.resizeWithKills(staying, len(leaving)) })

		f.finish()
	})
}

// change matches the steps that change something. The others wait, or tell of the end.
var change = regexp.MustCompile(`goes from \d replicas to \d|leaves the cluster`)

// resizeWithKills kills the node that was asked after each step. The first two steps are the command's, which is killed too.
// It asks the leader until it has killed one. Doing so each time would mostly try elections.
func (f *fleet) resizeWithKills(servers []string, removals int) {
	const mostSteps = 40 // far more than there are streams and servers
	size := strconv.Itoa(len(servers))
	killedAfter := map[string]bool{} // a step that is repeated counts once
	killedLeader := false

	for n := 0; ; n++ {
		if n == mostSteps {
			f.T.Fatalf("the resize has not ended after %d steps", n)
		}

		asked := f.choose(servers, n, !killedLeader)
		take := f.takeStep
		if n < 2 {
			take = f.interruptCommand
		}
		step := take(asked, len(servers))
		if !change.MatchString(step) {
			f.T.Log("the resize has ended with:", step)
			break
		}

		leads := f.leads(asked)
		f.hosts[asked].Kill()
		f.T.Logf("%s (leader: %t) was killed after: %s", asked, leads, step)
		f.hasKilled = true
		killedAfter[step] = true
		killedLeader = killedLeader || leads

		// After its third crash a node is ready only when its old lease has ended. The next step needs only its server.
		f.launch(asked)
	}

	f.awaitReady()
	f.must("server", "resize", size)
	f.awaitServers(servers...)
	const unanswered = 2 // steps that may take effect although their answer is lost, just after a kill
	if want := f.awaitReplicas(servers...) + removals - unanswered; len(killedAfter) < want {
		f.T.Errorf("a node was killed after %d steps, want %d", len(killedAfter), want)
	}
	if !killedLeader {
		f.T.Error("no leader was killed")
	}
	f.awaitOutput(fmt.Sprintf("voters +%s of %[1]s online", size), "fleet")
}

// choose returns the leader, or else has the other servers take turns.
func (f *fleet) choose(servers []string, n int, leader bool) string {
	var fit []string
	f.await("a server can be asked", func() error {
		fit = slices.DeleteFunc(slices.Clone(servers), func(id string) bool { return f.leads(id) != leader })
		if len(fit) == 0 {
			return errors.New("there is no single leader")
		}

		return nil
	})

	return fit[n%len(fit)]
}

func (f *fleet) leads(id string) bool {
	_, page, err := f.hosts[id].api.Load().Get(f.T.Context(), "/metrics")
	return err == nil && strings.Contains(string(page), "\ntenure_broker_leader 1")
}

// interruptCommand kills `tenure server resize` at its first line that is not a wait, and returns that.
func (f *fleet) interruptCommand(at string, size int) string {
	f.awaitReady()
	command := launcher.Run(f.T, f.command(at, "server", "resize", strconv.Itoa(size)), 10)
	line, err := command.AwaitLine(0, limit, func(line string) bool { return !strings.HasPrefix(line, "waiting") })
	f.Check(err)

	command.Kill()

	return line
}

// takeStep asks until the node has changed something, or says that nothing is left to do. It is refused until the
// server that was killed before is back.
func (f *fleet) takeStep(at string, size int) (step string) {
	f.await(at+" has taken a step", func() error {
		got, err := f.hosts[at].api.Load().Operate(f.T.Context(), "resizeLog", map[string]any{"servers": size, "reason": "a trial"})
		if err != nil {
			return err
		}
		if got.Resize.Waits {
			return errors.New(got.Resize.Step)
		}

		step = got.Resize.Step

		return nil
	})

	return step
}
