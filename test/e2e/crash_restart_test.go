package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestCrashRestart: with a TTL of ten minutes, a killed node has its seats and duties back three times, and waits the
// fourth. A copy of its directory gets nothing, whether the node is suspended or dead. Its witness is killed too, or
// it would free the leases for any successor.
func TestCrashRestart(t *testing.T) {
	t.Parallel()
	url, dir := externalBroker(t), t.TempDir()
	start := func(dir string) *running {
		return startNode(t, fleetNode(t, "a", url, "../../examples/fleet/company.yaml",
			"--data-dir", dir, "--coordination-lease-ttl-seconds", "600", "--seat-sweep-interval", "5s")...)
	}
	waits := func(dir, why string) {
		t.Helper()
		n := start(dir)
		n.await(startLimit, "msg=fast_restart_unavailable .*"+why)
		n.await(startLimit, "msg=(node_id_in_use|node_waits_after_crashes)")
		n.KillUnwitnessed()
		if n.Log.Count("msg=(seat_attached|duty_claimed .*maintenance)") > 0 {
			t.Errorf("%s: it took leases", why)
		}
	}
	copyOf := func(names ...string) string {
		to := t.TempDir()
		for _, name := range names {
			if err := os.WriteFile(filepath.Join(to, name), []byte(read(t, filepath.Join(dir, name))), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		return to
	}
	for crashes := range 4 {
		n := start(dir)
		n.awaitHeld(0, 6, startLimit)
		t.Logf("after %d crashes, a seat ran %v after the start", crashes,
			fleettest.TimeOf(t, n.await(startLimit, "msg=seat_attached")).Sub(fleettest.TimeOf(t, n.await(startLimit, "msg=node_started"))))
		n.await(startLimit, "msg=duty_claimed .*maintenance")
		n.must(nil, "send", "writer", "--wait")
		n.must(nil, "audit")
		if crashes == 0 {
			n.Signal(syscall.SIGSTOP)
			waits(copyOf("LOCK", "RUNS"), "copied") // with the ID of a directory in use it would not even start
			n.KillUnwitnessed()
			waits(copyOf("LOCK", "RUNS", "ID"), "copied")
		}
		n.KillUnwitnessed()
	}
	waits(dir, "crashed more than 3 times")
}

func TestServerCommandsNeedAnEmbeddedServer(t *testing.T) {
	t.Parallel()
	n := startNode(t, fleetNode(t, "a", externalBroker(t), "../../examples/fleet/company.yaml")...)
	for _, command := range []string{"server ls", "server lead b", "server remove b --dry-run"} {
		if _, said, code := n.tenure(strings.Fields(command)...); code != 1 || !strings.Contains(said, "NOT_EMBEDDED") {
			t.Errorf("%s: exit %d, %s", command, code, said)
		}
	}
}
