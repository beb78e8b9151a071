package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// keptRunaway is runaway with a loop: it answers with its process id, except to the mail "hang". For the mail "job" it
// makes a call that needs approval.
const keptRunaway = `trap '' TERM
setsid sh -c 'trap "" TERM; echo $$ >> "$0"; exec sleep 1000' "$0" &
echo $$ >> "$0"
while read -r turn; do
	case $turn in
	*'"id":"hang"'*) : > "$0.hangs"; exec sleep 1000 ;;
	*'"id":"job"'*) echo '{"type":"call","id":"1","tool":"send","args":{"to":"clerk","data":{}}}'; read -r result ;;
	*fenced*) exec sleep 1000 ;;
	esac
	echo '{"type":"done","reply":'$$'}'
done`

// TestKeptProgramOnANode goes through all that ends a kept program that ignores SIGTERM and has a detached child.
func TestKeptProgramOnANode(t *testing.T) {
	t.Parallel()
	pids := filepath.Join(t.TempDir(), "pids")
	program, _ := json.Marshal([]string{"sh", "-c", keptRunaway, pids})
	company := func(title string) string {
		return fileOf(t, "company.yaml", fmt.Sprintf("company: {name: Acme}\nroles:\n  - {handle: clerk, title: %s, approve: [send], "+
			"memory: {scope: sender}, runner: {exec: %s, keep_alive: 5m}}\n", title, program))
	}
	node := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0", "--company", company("Clerk"))
	node.awaitHeld(0, 1, startLimit)
	send := func(flags ...string) string {
		t.Helper()
		var sent struct {
			Completion struct{ Reply json.RawMessage }
		}
		node.must(&sent, append([]string{"send", "clerk", "--from", "chat:ada", "--wait", "-o", "json"}, flags...)...)
		return string(sent.Completion.Reply)
	}
	ends := func(why string, within time.Duration, cause func()) {
		t.Helper()
		if first, second := send(), send(); first != second {
			t.Fatalf("before %s, processes %s and %s answered", why, first, second)
		}
		fds := awaitPids(t, pids)
		cause()
		for _, fd := range fds {
			if !fleettest.Ended(t, fd, within) {
				t.Fatalf("a process outlived %s", why)
			}
		}
	}
	ends("a stop between turns", 0, func() { node.must(nil, "seat", "stop", "clerk") })
	node.must(nil, "seat", "resume", "clerk", "--reason", "test")
	ends("a stop in a turn", 0, func() {
		node.must(nil, "send", "clerk", "--from", "chat:ada", "--id", "hang")
		fleettest.Eventually(t, time.Minute, "it hangs", func() bool { _, err := os.Stat(pids + ".hangs"); return err == nil })
		node.must(nil, "seat", "stop", "clerk")
	})
	node.must(nil, "seat", "resume", "clerk", "--reason", "test")
	var ofBob []int
	ends("its role", time.Minute, func() {
		if ada, bob, again := send(), send("--from", "chat:bob"), send(); ada == bob || ada != again {
			t.Errorf("process %s answered ada, %s bob, and %s ada again", ada, bob, again)
		}
		ofBob = awaitPids(t, pids)
		node.must(nil, "company", "apply", company("Chief"), "--reason", "test")
	})
	for _, fd := range ofBob {
		if !fleettest.Ended(t, fd, time.Minute) {
			t.Error("another scope's process outlived its role")
		}
	}
	ends("a job", time.Minute, func() { node.must(nil, "send", "clerk", "--from", "chat:ada", "--id", "job") })
	ends("its node", time.Minute, func() { node.Kill() })
}

// TestKeptProgramOfAZombie: the node is stopped, and its idle program ends with the lease.
func TestKeptProgramOfAZombie(t *testing.T) {
	t.Parallel()
	pids := filepath.Join(t.TempDir(), "pids")
	program, _ := json.Marshal([]string{"sh", "-c", keptRunaway, pids})
	company := companyFile(t, "company.yaml", "handle: clerk, runner: {keep_alive: 5m, exec: "+string(program)+"}")
	node := startFleetNode(t, "a", externalBroker(t), company, shortLease...)
	node.await(fleetLimit, `msg=seat_attached`)
	node.must(nil, "send", "clerk", "--wait")
	fds := awaitPids(t, pids)
	node.Signal(syscall.SIGSTOP)
	for _, fd := range fds {
		if !fleettest.Ended(t, fd, time.Minute) {
			t.Error("a process outlived its lease")
		}
	}
	node.Signal(syscall.SIGCONT)
	node.must(nil, "send", "clerk", "--wait")
	node.must(nil, "audit")
}

// TestKeptProgramsLoseNoMail kills a node 20 times under 2,000 messages (`make ci-full ONLY=cases`; else once or twice), each time
// during a turn. Every message gets its own answer.
func TestKeptProgramsLoseNoMail(t *testing.T) {
	t.Parallel()
	kills, each := fleettest.Depth(1, 2, 20), fleettest.Times(20, 100)
	program, _ := json.Marshal([]string{"sh", "-c", `while read -r turn; do
	turn=${turn%%',"memory":'*}
	case $turn in *'"attempt":1,'*'"hang"'*) echo hanging >&2; read -r never || exit ;; esac
	printf '{"type":"done","reply":%s}}\n' "${turn%'}'}"
done`})
	runner := ", runner: {keep_alive: 5m, exec: " + string(program) + "}"
	args := []string{"dev", "--data-dir", t.TempDir(), "--listen", "127.0.0.1:0", "--company", companyFile(t, "company.yaml", "handle: s0"+runner, "handle: s1"+runner)}
	node := startNode(t, args...)
	send := func(i int, flags ...string) string {
		data := fmt.Sprintf(`{"text":"no. %d."}`, i)
		if i%each == each/2 {
			data = fmt.Sprintf(`{"text":"no. %d.","hang":true}`, i)
		}
		return node.must(nil, append([]string{"send", fmt.Sprint("s", i%2), "--id", fmt.Sprint("m", i), "--data", data}, flags...)...)
	}
	for i := range kills * each {
		if send(i); (i+1)%each == 0 {
			node.awaitStderr(fmt.Sprint("s", (i/each*each+each/2)%2), "hanging")
			node.Kill()
			node = startNode(t, args...)
		}
	}
	for i := range kills * each {
		if got := send(i, "--wait", "-o", "json"); !strings.Contains(got, `"outcome": "done"`) || !strings.Contains(got, fmt.Sprintf("no. %d.", i)) {
			t.Fatalf("message %d: %s", i, got)
		}
	}
	node.must(nil, "audit")
}
