package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// externalBroker runs a broker in this process that nodes reach over TCP.
func externalBroker(t *testing.T) (url string) {
	t.Helper()
	s, err := server.Start(t.Context(), server.Config{
		Name: "broker-1", StoreDir: t.TempDir(), Prefix: "crewlet", Listen: "127.0.0.1:0", Secret: "s3cret",
		Log: slogDiscard(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Shutdown)
	return s.NodeURL()
}

// shortLease is for nodes of a test in which leases are to lapse.
var shortLease = []string{"--coordination-lease-ttl-seconds", strconv.Itoa(nodeconfig.MinTTLSeconds)}

// startFleetNode starts one node of a fleet on that broker, with these flags too. Its
// leases last as long as the product's: a busy machine costs it none.
func startFleetNode(t *testing.T, id, url, company string, more ...string) *running {
	t.Helper()
	return startProgram(t, os.Args[0], fleetNode(t, id, url, company, more...)...)
}

// fleetNode is what startFleetNode starts a node with.
func fleetNode(t *testing.T, id, url, company string, more ...string) (args []string) {
	t.Helper()
	return append([]string{"run", "--node-id", id, "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0",
		"--stream-type", "external", "--stream-urls", url, "--coordination-type", "embedded-kv",
		"--seat-sweep-interval", "1s", "--company", company}, more...)
}

// tenureOf waits until one of the nodes has the seat, by their logs, and returns it with its epoch.
// That need not be the first one that had it: on a busy machine, a node's pulse or its leases can lapse.
func tenureOf(t *testing.T, nodes map[string]*running, seat string) (holder string, epoch uint64) {
	t.Helper()
	change := regexp.MustCompile(`msg=seat_(attached|detached) .*seat=` + seat + ` epoch=(\d+)`)
	fleettest.Eventually(t, fleetLimit, "a node holds "+seat, func() bool {
		for id, node := range nodes {
			var held uint64
			for _, m := range change.FindAllStringSubmatch(node.Log.Text(), -1) {
				held = 0
				if m[1] == "attached" {
					held = epochOf(t, m[2])
				}
			}
			if held > epoch {
				holder, epoch = id, held
			}
		}
		return holder != ""
	})
	return holder, epoch
}

// TestCase4StoppedPastItsTTL: of two nodes on one broker, the holder of a seat
// is stopped in the middle of a turn, between two of its calls, for longer than
// its TTL. The other takes the seat and runs the mail again, and the first one's agent
// has ended although its node is stopped. Resumed, the first
// makes no further call, settles nothing and starts nothing under its old
// epoch, and what its turn had sent stands once (schedules 5 and 13
// on real processes, A1, F2, F5, W1; cases 4, 9).
func TestCase4StoppedPastItsTTL(t *testing.T) {
	dir, url := fleettest.AgentDir(t), externalBroker(t)
	company := fleettest.Gated(t, "calls", dir)
	nodes := map[string]*running{"a": startFleetNode(t, "a", url, company, shortLease...), "b": startFleetNode(t, "b", url, company, shortLease...)}
	nodes["a"].awaitHeld(0, 1, 30*time.Second)
	nodes["b"].awaitHeld(0, 1, 30*time.Second)

	nodes["a"].must(nil, "send", "worker", "--id", "job-1")
	fleettest.AwaitNote(t, dir, "worker call 1 ")
	holder, epoch := tenureOf(t, nodes, "worker")
	victim, heir := nodes[holder], nodes[other(holder)]
	old, next := strconv.FormatUint(epoch, 10), epoch+1

	victim.await(30*time.Second, `msg=turn_started .*event=job-1`)
	fleettest.AwaitNote(t, dir, "worker call 1 epoch "+old)
	mark := heir.mark()
	victim.Signal(syscall.SIGSTOP)
	heir.awaitFrom(mark, 30*time.Second, `msg=seat_attached .*seat=worker`)
	heir.awaitFrom(mark, 30*time.Second, `msg=turn_rerun_after_unfinished_attempt .*event=job-1`)

	fleettest.AwaitNote(t, dir, fmt.Sprintf("worker started epoch %d", next))
	fleettest.Eventually(t, time.Minute, "only the heir's agent runs", func() bool { return agentsIn(t, dir) == 1 })
	resumed := victim.mark()
	victim.Signal(syscall.SIGCONT)
	victim.awaitFrom(resumed, 30*time.Second, `msg=(turn_fenced|turn_broke_after_acting) .*event=job-1`)
	fleettest.OpenGate(t, dir, next)
	var got completionJSON
	heir.must(&got, "send", "worker", "--id", "job-1", "--wait", "-o", "json")

	all := fleettest.Notes(t, dir)
	if !strings.Contains(all, fmt.Sprintf("worker done epoch %d", next)) {
		t.Errorf("the heir's turn did not finish:\n%s", all)
	}
	if regexp.MustCompile(`call 2 epoch ` + old + ` answer .*"ok":true`).MatchString(all) {
		t.Errorf("the stopped holder made a call after its TTL:\n%s", all)
	}
	if n := victim.Log.Count(`msg=turn_completed .*seat=worker epoch=` + old); n != 0 {
		t.Errorf("the stopped holder completed a turn under its old epoch")
	}
	// Both turns' first call is one piece of mail: the sink worked on it once.
	second := regexp.MustCompile(fmt.Sprintf(`call 2 epoch %d answer .*\\"id\\":\\"([0-9a-f]{64})`, next)).FindStringSubmatch(all)
	if second == nil {
		t.Fatalf("the heir's second call has no answer:\n%s", all)
	}
	heir.must(nil, "send", "sink", "--wait") // behind the calls' mail, whoever has the sink by now
	sinks := victim.Log.Count(`msg=turn_started seat=sink`) + heir.Log.Count(`msg=turn_started seat=sink`)
	if sinks != 3 {
		t.Errorf("the sink started %d turns, want 3: one for each of the two calls, and the last mail's", sinks)
	}
	heir.must(nil, "audit")
}

// agentsIn counts the test agents that leave what they do in dir.
func agentsIn(t *testing.T, dir string) (n int) {
	t.Helper()
	processes, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range processes {
		line, _ := os.ReadFile(path) // it may have ended
		if args := strings.Split(string(line), "\x00"); len(args) > 3 && args[1] == "test-agent" && args[3] == dir {
			n++
		}
	}
	return n
}

func epochOf(t *testing.T, s string) (epoch uint64) {
	t.Helper()
	if _, err := fmt.Sscan(s, &epoch); err != nil {
		t.Fatal(err)
	}
	return epoch
}

// TestBadStarts: what can be wrong at a start is one sentence that names it and
// the way out, with the exit code that its kind has, and leaves nothing behind.
func TestBadStarts(t *testing.T) {
	busy := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0")
	port := strings.TrimPrefix(busy.url, "http://")
	data := t.TempDir()
	startNode(t, "dev", "--data-dir", data, "--listen", "127.0.0.1:0")
	file := fileOf(t, "file", "")
	for name, c := range map[string]struct {
		args []string
		want string
		code int
	}{
		"port in use":       {[]string{"dev", "--ephemeral", "--listen", port}, `api.listen ` + port + `: address already in use`, 1},
		"data dir in use":   {[]string{"dev", "--data-dir", data, "--listen", "127.0.0.1:0"}, `process \d+`, 1},
		"data dir a file":   {[]string{"dev", "--data-dir", file, "--listen", "127.0.0.1:0"}, `not a directory`, 1},
		"unknown flag":      {[]string{"dev", "--listn", "x"}, `--listen`, 2},
		"no such company":   {[]string{"dev", "--ephemeral", "--company", file + ".none"}, `no such file`, 78},
		"local beside NATS": {[]string{"run", "--stream-type", "external", "--stream-urls", "nats://127.0.0.1:1"}, `embedded-kv`, 78},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := launch(t, c.args...)
			code, text := p.ExitCode(), p.Log.Text()
			if code != c.code {
				t.Errorf("exit code %d, want %d", code, c.code)
			}
			if !regexp.MustCompile(c.want).MatchString(text) || strings.Contains(text, "goroutine ") {
				t.Errorf("want one sentence matching %q, got:\n%s", c.want, text)
			}
		})
	}
}
