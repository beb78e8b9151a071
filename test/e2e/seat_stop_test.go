package e2e_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// runaway is a program that ignores SIGTERM, calls nothing, and has a child in a session of its
// own that does the same. Both note their process ids.
const runaway = `trap '' TERM
setsid sh -c 'trap "" TERM; echo $$ >> "$0"; while :; do sleep 1000; done' "$0" &
echo $$ >> "$0"
while :; do sleep 1000; done`

// awaitPids waits for two more processes to have noted their ids there, and pins them.
func awaitPids(t *testing.T, path string) (fds []int) {
	t.Helper()
	var ids []int
	fleettest.Eventually(t, time.Minute, "the program runs with its child", func() bool {
		ids = nil
		noted, _ := os.ReadFile(path)
		for line := range strings.Lines(string(noted)) {
			id := 0
			if _, err := fmt.Sscanf(line, "%d\n", &id); err == nil {
				ids = append(ids, id)
			}
		}
		return len(ids) == 2
	})
	for _, id := range ids {
		fd, err := unix.PidfdOpen(id, 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = unix.Close(fd) })
		fds = append(fds, fd)
	}
	if err := os.Remove(path); err != nil { // the next turn's are others
		t.Fatal(err)
	}
	return fds
}

// hasEnded says whether the process has ended by now.
func hasEnded(t *testing.T, fd int) bool {
	t.Helper()
	err := unix.PidfdSendSignal(fd, 0, nil, 0)
	if err != nil && !errors.Is(err, unix.ESRCH) {
		t.Fatal(err)
	}
	return err != nil
}

type stopJSON struct {
	Turn    client.PausedTurn
	Dropped int
}

// TestSeatStop: a program that ignores SIGTERM, forks and never calls its node is gone, with all that
// it started, when another node's `seat stop` returns. The turn's mail is settled; what waits is kept,
// or dropped where that was asked for (F4).
func TestSeatStop(t *testing.T) {
	t.Parallel()
	pids := filepath.Join(t.TempDir(), "pids")
	program, err := json.Marshal([]string{"sh", "-c", runaway, pids})
	if err != nil {
		t.Fatal(err)
	}
	url, company := externalBroker(t), companyFile(t, "company.yaml", "handle: writer, runner: {exec: "+string(program)+"}")
	nodes := map[string]*running{"a": startFleetNode(t, "a", url, company), "b": startFleetNode(t, "b", url, company)}
	var holder string
	fleettest.Eventually(t, startLimit, "a node holds the seat", func() bool {
		for id, node := range nodes {
			if node.Log.Count(`msg=seat_attached .*seat=writer`) > 0 {
				holder = id
			}
		}
		return holder != ""
	})
	far := nodes[other(holder)]
	stop := func(flags ...string) (got stopJSON) {
		t.Helper()
		fds, began := awaitPids(t, pids), time.Now()
		far.must(&got, append([]string{"seat", "stop", "writer", "-o", "json"}, flags...)...)
		if took := time.Since(began); took > fleettest.Patiently(3*time.Second) {
			t.Errorf("the stop took %v", took)
		}
		for _, fd := range fds {
			if !hasEnded(t, fd) {
				t.Error("a process of the turn is still there")
			}
		}
		if p := got.Turn.Processes; got.Turn.State != "STOPPED" || p == nil || *p < 2 || got.Turn.Program == nil {
			t.Errorf("it says %+v", got.Turn)
		}
		return got
	}

	for _, id := range []string{"m1", "m2", "m3"} {
		far.must(nil, "send", "writer", "--id", id)
	}
	if got := stop(); got.Turn.Mail[0] != "m1" {
		t.Errorf("it ended %+v", got.Turn)
	}
	if left := far.must(nil, "inbox", "ls", "writer"); strings.Contains(left, "m1") || !strings.Contains(left, "m2") || !strings.Contains(left, "m3") {
		t.Errorf("after the stop there waits\n%s", left)
	}
	if sent, _, _ := far.tenure("send", "writer", "--id", "m1", "--wait", "-o", "json"); !strings.Contains(sent, `"outcome": "stopped"`) {
		t.Errorf("the stopped turn's mail is %s", sent)
	}

	far.must(nil, "seat", "resume", "writer", "--reason", "once more")
	if got := stop("--drop-mail", "--reason", "runs in circles"); got.Turn.Mail[0] != "m2" || got.Dropped < 1 {
		t.Errorf("it ended %+v", got)
	}
	if left := far.must(nil, "inbox", "ls", "writer", "-o", "jsonl"); left != "" {
		t.Errorf("after the drop there waits\n%s", left)
	}
	fleettest.Eventually(t, time.Minute, "the dropped mail is on record", func() bool {
		kept := far.must(nil, "inbox", "parked", "writer", "--decided")
		return strings.Contains(kept, "m3") && strings.Contains(kept, "runs in circles") && strings.Contains(kept, "dropped by")
	})
	if got := far.must(nil, "seat", "stop", "writer"); !strings.Contains(got, "none runs") {
		t.Errorf("a stop of a seat at rest says\n%s", got)
	}
	far.must(nil, "audit")
}

// TestDropAllBesideRunningTurns: on a seat with several turns, what waits is dropped and what runs is left.
func TestDropAllBesideRunningTurns(t *testing.T) {
	t.Parallel()
	company := companyFile(t, "company.yaml", `handle: writer, concurrency: 2, runner: {exec: [sleep, "1000"]}`)
	node := startFleetNode(t, "a", externalBroker(t), company)
	fleettest.Eventually(t, startLimit, "the node holds the seat", func() bool { return node.Log.Count(`msg=seat_attached .*seat=writer`) > 0 })
	for _, id := range []string{"a1", "b1", "c1", "d1"} {
		node.must(nil, "send", "writer", "--id", id, "--conversation", id[:1])
	}
	fleettest.Eventually(t, time.Minute, "two turns run", func() bool { return node.Log.Count(`msg=turn_started`) == 2 })
	node.must(nil, "inbox", "drop", "writer", "--waiting", "--all", "--yes", "--reason", "a test")
	if left := node.must(nil, "inbox", "ls", "writer", "-o", "jsonl"); strings.Count(left, "\n") != 2 || strings.Count(left, `"RUNNING"`) != 2 {
		t.Errorf("after the drop there is\n%s", left)
	}
	if got := node.must(nil, "seat", "stop", "writer", "--conversation", "a"); !strings.Contains(got, "a1") || strings.Contains(got, "b1") {
		t.Errorf("the stop of one conversation says\n%s", got)
	}
	node.must(nil, "seat", "stop", "writer")
	node.must(nil, "audit")
}
