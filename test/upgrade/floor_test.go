package upgrade_test

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// eachReleaseBelowFloor runs a parallel subtest for each release that may not run beside this build. -short takes the newest of them.
func eachReleaseBelowFloor(t *testing.T, test func(t *testing.T, release build)) {
	t.Helper()
	old := slices.DeleteFunc(slices.Clone(promised), func(release build) bool { return levels[release] >= level.Floor })
	if testing.Short() {
		old = old[len(old)-1:]
	}

	eachOf(t, old, test)
}

// wantRefusal starts this build, which must end by itself, and say which nodes to stop.
func (n *node) wantRefusal(older string) {
	n.t.Helper()
	n.start(current)
	eventually(n.t, "this build refuses to start", n.process.Ended)

	said := len(n.logged("still run on: "+older+`\..*stop all nodes`)) > 0
	if code := n.process.ExitCode(); code != exitcode.BadConfig || !said {
		n.t.Fatalf("want exit code 78 and advice about %s: %v", older, n.process.Err())
	}
}

// An operator begins a rolling upgrade that skips a release. The node refuses and goes back. Then all nodes are stopped for the upgrade.
func TestAClusterThatSkipsAReleaseMustStop(t *testing.T) {
	needBuilds(t)

	c := relaySite(t, "").cluster(sixth, "--coordination-lease-ttl-seconds", "15")
	first := c.nodes[0]
	first.do("seat pause s1 --reason holiday")
	first.await("seat show s1 -o json", `"paused": true`)
	first.do("send s1 --id waiting")

	first.stop(syscall.SIGTERM).wantRefusal("n1, n2")
	first.start(sixth).ready().do("fleet -o json", fmt.Sprint("\n  \"level\": ", levels[sixth]))

	// The last nodes to stop have no majority, and so cannot release their leases. A kill has the same result.
	for _, n := range c.nodes {
		n.stop(syscall.SIGKILL)
	}
	for _, n := range c.nodes {
		n.start(current)
	}
	for _, n := range c.nodes {
		n.ready().await("fleet -o json", fmt.Sprint("\n  \"level\": ", level.Floor))
	}

	c.insist("seat resume s1 --reason back")
	c.insist("send s1 --id last --wait")
	wantOnce(t, "mail", c.lines("s1"), []string{"waiting", "last"})
	first.do("audit")
}

// This build does not start beside an old node. That node keeps no seat if it sleeps through the start, and cannot start afterwards.
func TestOldNodesKeepNoSeat(t *testing.T) { eachReleaseBelowFloor(t, oldNodesKeepNoSeat) }

func oldNodesKeepNoSeat(t *testing.T, release build) {
	s := relaySite(t, "")
	flags := []string{"--stream-type", "external", "--stream-urls", natstest.R1(t).Server(0).NodeURL(),
		"--coordination-type", "embedded-kv", "--coordination-lease-ttl-seconds", "6"}
	sleeper := s.node("sleeper", flags...).start(release).ready()
	sleeper.do("send s1 --wait")

	a := s.node("a", append(flags, "--company", "newer.yaml")...)
	a.wantRefusal("sleeper")
	sleeper.do("send s1 --wait")
	sleeper.do("audit")

	sleeper.process.Signal(syscall.SIGSTOP)
	a.start(current).ready().do("company show", "timezone")
	sleeper.process.Signal(syscall.SIGCONT)
	eventually(t, "the sleeper is fenced", func() bool { return len(a.logged("older_node_fenced lease=node:sleeper ")) > 0 })

	// It still runs, and must not be left a share.
	eventually(t, "a has every seat", func() bool { return strings.Count(a.do("seat ls --node a --state HELD -o jsonl"), "\n") == 6 })
	turns := len(sleeper.logged("turn_started"))
	a.stop(syscall.SIGTERM).start(current).ready()
	for _, seat := range relays {
		a.do("send " + seat + " --wait")
	}
	if len(sleeper.logged("turn_started")) != turns {
		t.Error("an old node ran a turn after the upgrade")
	}
	if _, err := sleeper.try(t.Context(), release, "company apply company.yaml --reason r"); err == nil {
		t.Error("an old node applied a revision")
	}

	late := s.node("late", flags...).start(release)
	eventually(t, "an old build refuses to start", late.process.Ended)
	if len(late.logged(fmt.Sprintf(`"company-applied" version "%d" is not known`, level.Floor))) == 0 {
		t.Error("the old build did not say why it does not start")
	}
	a.do("audit")
}
