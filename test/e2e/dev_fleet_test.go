package e2e_test

import (
	"bytes"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/cmd/node/cli"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// fleetLimit is how long a cluster takes at most for what it does by itself.
const fleetLimit = 30 * time.Second

// quickly lets a fleet's nodes look around each second. The environment may set
// what the nodes' files leave open, and nothing else: the others are traps.
var quickly = []string{"TENURE_SEAT__SWEEP_INTERVAL=1s", "TENURE_NODE__ID=trap", "TENURE_API__LISTEN=127.0.0.1:1", "TENURE_LOGGING__LEVEL=warn"}

// startFleet starts a fleet and waits for its banner's moment: each node ready.
func startFleet(t *testing.T, dir string, nodes int, args ...string) *running {
	t.Helper()
	args = append([]string{"dev", "--nodes", strconv.Itoa(nodes), "--data-dir", dir, "--listen", "127.0.0.1:0"}, args...)
	p := launchIn(t, "", quickly, args...)
	for i := 1; i <= nodes; i++ {
		p.await(fleetLimit, fmt.Sprintf(`^node-%d \| .*msg=node_presence_claimed`, i))
	}
	p.url = nodeAddr(t, dir, 1)
	return p
}

func nodeAddr(t *testing.T, dir string, i int) string {
	t.Helper()
	return strings.TrimSpace(read(t, filepath.Join(dir, fmt.Sprintf("node-%d", i), "addr")))
}

// nodePID opens the process whose number DIR/node-i/pid has: a handle that no
// other process can come to have.
func nodePID(t *testing.T, dir string, i int) (pidfd int) {
	t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(read(t, filepath.Join(dir, fmt.Sprintf("node-%d", i), "pid"))))
	if err != nil {
		t.Fatal(err)
	}
	if pidfd, err = unix.PidfdOpen(pid, 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(pidfd) })
	return pidfd
}

// awaitEnd waits until the process has ended.
func awaitEnd(t *testing.T, pidfd int) {
	t.Helper()
	if limit := fleettest.Patiently(fleetLimit); !fleettest.Ended(t, pidfd, limit) {
		t.Fatalf("a node is still running after %v", limit)
	}
}

// awaitCount waits until so many lines match.
func awaitCount(t *testing.T, p *running, n int, pattern string) {
	t.Helper()
	re, count := regexp.MustCompile(pattern), 0
	_, err := p.AwaitLine(0, fleettest.Patiently(fleetLimit), func(line string) bool {
		if re.MatchString(line) {
			count++
		}
		return count >= n
	})
	if err != nil {
		t.Fatalf("%d lines match %s, want %d: %v", count, pattern, n, err)
	}
}

var (
	attachment = regexp.MustCompile(`msg=seat_(attached|detached) node=(\S+) seat=(\S+)`)
	ending     = regexp.MustCompile(`^(\S+) has ended`)
)

// awaitSpread waits until, by what these processes logged, the oldest first, the
// nodes that are named hold so many seats.
func awaitSpread(t *testing.T, want map[string]int, processes ...*running) {
	t.Helper()
	poll.UntilNil(t, fleettest.Patiently(fleetLimit), 100*time.Millisecond, "the seats are spread", func() error {
		held := map[string]map[string]bool{}
		for node := range want {
			held[node] = map[string]bool{}
		}
		for _, p := range processes {
			all, _ := p.Log.From(0)
			for _, line := range all {
				if m := attachment.FindStringSubmatch(line); m != nil && held[m[2]] != nil {
					held[m[2]][m[3]] = m[1] == "attached"
				}
				if m := ending.FindStringSubmatch(line); m != nil {
					clear(held[m[1]])
				}
			}
		}
		got := map[string]int{}
		for node, seats := range held {
			for _, is := range seats {
				if is {
					got[node]++
				}
			}
		}
		if !maps.Equal(got, want) {
			return fmt.Errorf("the nodes hold %v, want %v", got, want)
		}
		return nil
	})
}

// awaitSeen reads, from one node, how many seats each live node holds, until that
// node's view shows what is wanted.
func awaitSeen(t *testing.T, p *running, want map[string]int) {
	t.Helper()
	poll.UntilNil(t, fleettest.Patiently(fleetLimit), 20*time.Millisecond, "the node sees the seats", func() error {
		var list struct{ Nodes []apiNode }
		p.must(&list, "node", "ls", "-o", "json")
		got := map[string]int{}
		for _, n := range list.Nodes {
			if n.State == "READY" && n.SeatsHeld != nil {
				got[n.ID] = *n.SeatsHeld
			}
		}
		if !maps.Equal(got, want) {
			return fmt.Errorf("node ls shows %v, want %v", got, want)
		}
		return nil
	})
}

// awaitAlone waits until a node says that the log does not answer, although its own server runs.
func awaitAlone(t *testing.T, p *running) {
	t.Helper()
	api := fleettest.Client(t, p.url)
	fleettest.Eventually(t, fleetLimit, "the node says that the log does not answer", func() bool {
		_, page, err := api.Get(t.Context(), "/metrics")
		_, ready, unready := api.Get(t.Context(), "/ready")
		return err == nil && unready == nil && bytes.Contains(page, []byte("\ntenure_broker_connected 0\n")) && bytes.Contains(ready, []byte("the log does not answer"))
	})
}

// awaitOneLeader waits until the metrics of three nodes name one leader and two followers.
func awaitOneLeader(t *testing.T, dir string) {
	t.Helper()
	fleettest.Eventually(t, fleetLimit, "one server says that it leads", func() bool {
		var pages []byte
		for i := 1; i <= 3; i++ {
			_, page, _ := fleettest.Client(t, nodeAddr(t, dir, i)).Get(t.Context(), "/metrics")
			pages = append(pages, page...)
		}

		return bytes.Count(pages, []byte("\ntenure_broker_leader 1\n")) == 1 && bytes.Count(pages, []byte("\ntenure_broker_leader 0\n")) == 2
	})
}

// TestFleetLosesANode: thirty seats on three processes settle at ten each. One
// is killed: by the log the others claim its seats within the TTL and two seconds
// of their last renewals, mail is worked on, the history is legal. The command
// that the supervisor prints brings it back, and the spread is even again within a
// minute, no seat moved twice. A node that is left alone says that the log does not
// answer. The supervisor killed, the nodes it started are gone (P2, L3,
// docs/design/event-log.md: a fleet's embedded cluster lives through the loss of a
// server).
func TestFleetLosesANode(t *testing.T) {
	t.Parallel()
	began, dir := time.Now(), t.TempDir()
	p := startFleet(t, dir, 3, "--company", patientFile(t, 30))
	t.Logf("serves after %v", time.Since(began))
	even := map[string]int{"node-1": 10, "node-2": 10, "node-3": 10}
	awaitSpread(t, even, p)
	awaitSeen(t, p, even)
	t.Logf("settled after %v", time.Since(began))
	awaitOneLeader(t, dir)

	began = time.Now()
	killed := began
	victim := nodePID(t, dir, 2)
	if err := unix.PidfdSendSignal(victim, unix.SIGKILL, nil, 0); err != nil {
		t.Fatal(err)
	}
	two := map[string]int{"node-1": 15, "node-3": 15}
	awaitSpread(t, two, p)
	t.Logf("the killed node's seats are held after %v", time.Since(began))
	awaitSeen(t, p, two)
	var done completionJSON
	p.must(&done, "send", fleettest.SeatName(0), "--wait", "-o", "json")
	p.must(nil, "audit")
	for _, name := range []string{"pid", "addr"} {
		if _, err := os.Stat(filepath.Join(dir, "node-2", name)); err == nil {
			t.Errorf("node-2 is dead and its %s is still there", name)
		}
	}

	const warnings = `level=(WARN|ERROR) msg=broker_server`
	// On a slow machine a server can wait long for the others, and one may be writing to the victim when it dies.
	if n := p.Log.Count(warnings) - p.Log.Count(warnings+`.* (NO quorum|rid:\d+ - Error flushing)`); n > 0 {
		t.Errorf("%d warnings of the embedded servers about what is routine in a cluster", n)
	}

	began = time.Now()
	command := regexp.MustCompile(` run --config (\S+)$`).FindStringSubmatch(p.await(fleetLimit, ` run --config `))
	back := launchIn(t, "", quickly[:1], "run", "--config", command[1])
	awaitSpread(t, map[string]int{"node-2": 10}, back)
	awaitSpread(t, even, p, back)
	t.Logf("brought back and even again after %v", time.Since(began))
	awaitSeen(t, p, even)
	judgeLossAndReturn(t, exportOf(t, p), "node-2", killed, nodeconfig.MinReplicatedTTLSeconds*time.Second)

	others := []int{nodePID(t, dir, 1), nodePID(t, dir, 3)}
	back.Kill()
	if err := unix.PidfdSendSignal(others[1], unix.SIGKILL, nil, 0); err != nil {
		t.Fatal(err)
	}
	awaitAlone(t, p)
	p.Kill()
	for _, pidfd := range others {
		awaitEnd(t, pidfd)
	}
}

// TestFleetKeepsItsData: four processes, of which the last carries no log, serve,
// and what they did is there after a restart: told to stop, each gave its seats
// back, so that nobody waits for a lease. A node that is told alone does not wait for
// the others. Another number of nodes, or one, is
// refused on their directory and changes nothing there. A turn in flight at the
// end is waited for by all, also by nodes that are done; a second signal gives its
// seat back at once, a third kills what does not end.
func TestFleetKeepsItsData(t *testing.T) {
	t.Parallel()
	agent, dir := fleettest.AgentDir(t), t.TempDir()
	company := fleettest.Gated(t, "gate", agent)
	p := startFleet(t, dir, 4, "--company", company)
	p.await(fleetLimit, `msg=node_started node=node-3`) // and is not ready yet
	alone := nodePID(t, dir, 3)
	if err := unix.PidfdSendSignal(alone, unix.SIGTERM, nil, 0); err != nil {
		t.Fatal(err)
	}
	awaitEnd(t, alone)
	p.url = nodeAddr(t, dir, 4)
	p.await(fleetLimit, `msg=seat_attached .*seat=sink`)
	var first, again completionJSON
	p.must(&first, "send", "sink", "--id", "job-1", "--wait", "-o", "json")
	if text := read(t, filepath.Join(dir, "node-4", "node.yaml")); !strings.Contains(text, "type: external") {
		t.Errorf("node-4 carries the log:\n%s", text)
	}
	if code := p.stop(); code != 0 {
		t.Fatalf("told to stop, the fleet ended with %d", code)
	}
	if n := p.Log.Count(`msg=node_stopped node=\S+$`); n != 4 {
		t.Errorf("%d of 4 nodes stopped in order", n)
	}

	before := tree(t, dir)
	for args, want := range map[string]string{
		"--nodes 3": "holds a fleet of 4 nodes",
		"--nodes 1": "holds a fleet of 4 nodes",
		"--nodes 2": "write 1, or 3 and more",
	} {
		var out, errs bytes.Buffer
		code := cli.Run(t.Context(), append([]string{"dev", "--data-dir", dir}, strings.Fields(args)...), nil, &out, &errs)
		if code != exitcode.Usage || !strings.Contains(errs.String(), want) || out.Len() > 0 {
			t.Errorf("%s: got code %d and %q, want a sentence with %q", args, code, errs.String(), want)
		}
	}
	if after := tree(t, dir); !slices.Equal(before, after) {
		t.Errorf("a refused start changed the directory: before\n%v\nafter\n%v", before, after)
	}

	began := time.Now()
	p = startFleet(t, dir, 4, "--company", company)
	p.await(fleetLimit, `msg=seat_attached .*seat=worker`)
	t.Logf("started again, seats are held after %v", time.Since(began))
	p.must(&again, "send", "sink", "--id", "job-1", "--wait", "-o", "json")
	if first.Completion == nil || again.Completion == nil || *first.Completion != *again.Completion {
		t.Errorf("job-1 is known as %+v, want the completion of the first start, %+v", again.Completion, first.Completion)
	}
	p.must(nil, "send", "worker", "--id", "job-2")
	line := p.await(fleetLimit, `msg=turn_started .*event=job-2`)
	p.Signal(syscall.SIGTERM)
	awaitCount(t, p, 3, `msg=node_seats_returned`)
	if n := p.Log.Count(`msg=node_stopped .*node=`); n != 0 {
		t.Errorf("%d nodes took the log away from one that still works", n)
	}
	stuck := 4
	if strings.HasPrefix(line, "node-4 ") {
		stuck = 1
	}
	frozen := nodePID(t, dir, stuck) // it cannot end any more
	if err := unix.PidfdSendSignal(frozen, unix.SIGSTOP, nil, 0); err != nil {
		t.Fatal(err)
	}
	hurried := time.Now()
	p.signalAgain()
	awaitCount(t, p, 4, `msg=node_seats_returned`)
	t.Logf("hurried, the seat of a turn in flight is given back after %v", time.Since(hurried))
	awaitCount(t, p, 3, `msg=node_stopped .*node=`)
	p.signalAgain()
	<-p.Done()
	awaitEnd(t, frozen)
	if code := p.ExitCode(); code != exitcode.Failed {
		t.Errorf("killed by a third signal, the fleet ended with %d, want %d", code, exitcode.Failed)
	}
}

// tree lists a directory's files with their sizes and times.
func tree(t *testing.T, dir string) (files []string) {
	t.Helper()
	err := filepath.Walk(dir, func(path string, info os.FileInfo, err error) error {
		if err == nil {
			files = append(files, fmt.Sprint(path, info.Size(), info.ModTime()))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// TestFleetBadStarts: a node that cannot start ends the whole fleet with its exit
// code and its last words; one told to stop while it starts has not failed; none is
// started on a single node's directory.
func TestFleetBadStarts(t *testing.T) {
	t.Parallel()
	ports := natstest.FreePorts(t, 3)
	l, err := net.Listen("tcp", ports[1])
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	p := launch(t, "dev", "--nodes", "3", "--data-dir", t.TempDir(), "--listen", ports[0])
	code, text := p.ExitCode(), p.Log.Text()
	if code != exitcode.Failed || !strings.Contains(text, "node-2 did not start") ||
		!strings.Contains(text, "\n  tenure: api.listen "+ports[1]+": address already in use") {
		t.Errorf("got code %d and\n%s", code, text)
	}

	p = launch(t, "dev", "--nodes", "3", "--data-dir", t.TempDir(), "--listen", "127.0.0.1:0")
	for i := 1; i <= 3; i++ {
		p.await(fleetLimit, fmt.Sprintf(`^node-%d \| .*msg=broker_cluster_joining`, i))
	}
	if code := p.stop(); code != 0 {
		t.Errorf("told to stop while it was starting, the fleet ended with %d", code)
	}

	single := t.TempDir()
	if err := os.WriteFile(filepath.Join(single, "ID"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	var out, errs bytes.Buffer
	code = cli.Run(t.Context(), []string{"dev", "--nodes", "3", "--data-dir", single}, nil, &out, &errs)
	if files := tree(t, single); code != exitcode.Usage || !strings.Contains(errs.String(), "holds a single node") || len(files) != 2 {
		t.Errorf("on a single node's directory: got code %d, %q and %v", code, errs.String(), files)
	}
}

var loopback = regexp.MustCompile(`127\.0\.0\.1:\d+`)

// exampleFleet copies examples/fleet with other ports: whoever tries the example has its
// own in use, and so may another run of the tests.
func exampleFleet(t *testing.T) (dir string, port map[string]string) {
	t.Helper()
	dir, port = t.TempDir(), map[string]string{}
	files, err := filepath.Glob("../../examples/fleet/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no example (%v)", err)
	}
	for _, file := range files {
		writeFile(t, filepath.Join(dir, filepath.Base(file)), loopback.ReplaceAllStringFunc(read(t, file), func(addr string) string {
			if port[addr] == "" {
				port[addr] = natstest.FreePorts(t, 1)[0]
			}
			return port[addr]
		}))
	}
	return dir, port
}

// TestExampleFleet: the files in examples/fleet, as they are but for the ports, make a
// fleet of three that serves, and of four.
func TestExampleFleet(t *testing.T) {
	t.Parallel()
	dir, port := exampleFleet(t)
	start := func(name string, args ...string) *running {
		return launchIn(t, dir, quickly[:1], append([]string{"run", "--config", name + ".yaml"}, args...)...)
	}
	var nodes []*running
	for _, name := range []string{"node-1", "node-2", "node-3"} {
		nodes = append(nodes, start(name, "--company", "company.yaml"))
	}
	nodes = append(nodes, start("node-4"))
	for i, p := range nodes {
		p.awaitAPI(fleetLimit)
		if p.url != "http://"+port[fmt.Sprint("127.0.0.1:843", i+1)] {
			t.Errorf("node %d serves at %s", i+1, p.url)
		}
	}
	nodes[3].await(fleetLimit, `msg=node_presence_claimed`)
	done := nodes[3].sendOnceKnown("writer", "first", "--wait") // it hears of the company from the others
	if done.Completion == nil || done.Completion.Outcome != "done" {
		t.Errorf("sent through node 4: got %+v", done.Completion)
	}
	nodes[3].must(nil, "audit")
}
