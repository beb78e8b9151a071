package hosttrial_test

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/check/launcher"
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
		f.job("grow with kills", func() { f.resizeWithKills(five) })
		f.stop(leaving...)
		f.job("shrink with kills", func() { f.resizeWithKills(staying) })

		f.finish()
	})
}

// resizeWithKills kills the node that was asked after each step. The first two steps are the command's, which is killed too.
func (f *fleet) resizeWithKills(servers []string) {
	const mostSteps = 40 // far more than there are streams and servers
	size := strconv.Itoa(len(servers))

	for n := 0; ; n++ {
		if n == mostSteps {
			f.T.Fatalf("the resize has not ended after %d steps", n)
		}

		asked := f.follower(servers, n)
		if n < 2 {
			f.interruptCommand(asked, size)
		} else if done := f.takeStep(asked, len(servers)); done {
			break
		}

		// After its third crash a node is ready only when its old lease has ended. The next step needs only its server.
		f.hosts[asked].Kill()
		f.launch(asked)
	}

	f.awaitReady()
	f.must("server", "resize", size)
	f.awaitServers(servers...)
	f.awaitReplicas(servers...)
	f.awaitOutput(fmt.Sprintf("voters +%s of %[1]s online", size), "fleet")
}

// follower has the servers that do not lead take turns. Killing the leader each time would mostly try elections.
func (f *fleet) follower(servers []string, n int) string {
	followers := slices.DeleteFunc(slices.Clone(servers), func(id string) bool {
		_, page, err := f.hosts[id].api.Get(f.T.Context(), "/metrics")
		return err == nil && strings.Contains(string(page), "\ntenure_broker_leader 1")
	})

	return followers[n%len(followers)]
}

// interruptCommand kills `tenure server resize` when it has told of its first change.
func (f *fleet) interruptCommand(at, size string) {
	f.awaitReady()
	command := launcher.Run(f.T, f.command(at, "server", "resize", size), 10)
	line, err := command.AwaitLine(0, limit, func(line string) bool { return !strings.HasPrefix(line, "waiting") })
	f.Check(err)

	command.Kill()
	if strings.HasPrefix(line, "tenure:") {
		f.T.Fatal(line)
	}
	f.T.Logf("the command at %s was killed after: %s", at, line)
}

// takeStep asks until the node has changed something, or says that nothing is left to do. It is refused until the
// server that was killed before is back.
func (f *fleet) takeStep(at string, size int) (done bool) {
	f.await(at+" has taken a step", func() error {
		got, err := f.hosts[at].api.Operate(f.T.Context(), "resizeLog", map[string]any{"servers": size, "reason": "a trial"})
		if err != nil {
			return err
		}
		if got.Resize.Waits {
			return errors.New(got.Resize.Step)
		}

		f.T.Log(got.Resize.Step)
		done = got.Resize.Done

		return nil
	})

	return done
}
