package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// descendant is a process below a node.
type descendant struct {
	t       *testing.T
	pid     int
	pidfd   int
	command string
}

// descendantsOf returns the processes below pid, parents first.
func descendantsOf(t *testing.T, pid int) (all []descendant) {
	t.Helper()
	lists, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	if err != nil {
		t.Fatal(err)
	}
	for _, list := range lists {
		text, _ := os.ReadFile(list) // threads and processes may end meanwhile
		for word := range strings.FieldsSeq(string(text)) {
			child, _ := strconv.Atoi(word)
			command, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", child))
			if pidfd, err := unix.PidfdOpen(child, 0); err == nil {
				t.Cleanup(func() { _ = unix.Close(pidfd) })
				all = append(all, descendant{t, child, pidfd, strings.ReplaceAll(string(command), "\x00", " ")})
				all = append(all, descendantsOf(t, child)...)
			}
		}
	}

	return all
}

// below returns the node's processes whose command lines contain text. There must be one.
func (p *running) below(text string) []descendant {
	p.t.Helper()
	found := slices.DeleteFunc(descendantsOf(p.t, p.Cmd.Process.Pid), func(d descendant) bool { return !strings.Contains(d.command, text) })
	if len(found) == 0 {
		p.t.Fatalf("the node has no process %q", text)
	}

	return found
}

func (p *running) witness() descendant { return p.below("tenure-witness")[0] }

func (d descendant) signal(s unix.Signal) {
	d.t.Helper()
	if err := unix.PidfdSendSignal(d.pidfd, s, nil, 0); err != nil {
		d.t.Fatal(err)
	}
}

func (d descendant) ended() bool { return fleettest.Ended(d.t, d.pidfd, 0) }

// lingerer stays in its first attempt, beside a process that has left its session.
const lingerer = `read -r turn
case $turn in *'"attempt":1'*) (setsid env -i sleep 1001 &); sleep 1000 ;; esac
echo '{"type":"done","reply":"again"}'
`

// lingeringCompany has the seat clerk, which runs lingerer and has an MCP server.
func lingeringCompany(t *testing.T) string {
	t.Helper()
	return fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
servers:
  shop: {command: [%q, test-shop, %q]}
roles:
  - {handle: clerk, servers: [shop], runner: {exec: [sh, -c, %q]}}
`, os.Args[0], t.TempDir(), lingerer))
}

// awaitLingerer waits until the node's agent lingers, and returns that with all that it and the server consist of.
func (p *running) awaitLingerer() (programs []descendant) {
	p.t.Helper()
	fleettest.Eventually(p.t, fleetLimit, "the agent lingers", func() bool {
		programs = slices.DeleteFunc(descendantsOf(p.t, p.Cmd.Process.Pid), func(d descendant) bool { return strings.HasPrefix(d.command, "tenure-") })
		runs := func(text string) bool {
			return slices.ContainsFunc(programs, func(d descendant) bool { return strings.HasSuffix(d.command, text) })
		}

		return runs("sleep 1000 ") && runs("sleep 1001 ")
	})
	p.below("test-shop")

	return programs
}

// takeovers returns the claims of clerk over a holder, and the ends of nodes that are on record.
func takeovers(fleet []events.Recorded) (over []events.Over, ends []events.NodeEnded) {
	for _, r := range fleet {
		switch e := r.Event.(type) {
		case events.LeaseClaimed:
			if e.Lease == events.SeatLease("clerk") && e.Over != nil {
				over = append(over, *e.Over)
			}
		case events.NodeEnded:
			ends = append(ends, e)
		}
	}

	return over, ends
}

func wantEnded(t *testing.T, programs []descendant) {
	t.Helper()
	for _, d := range programs {
		if !d.ended() {
			t.Errorf("the seat has moved, and %q still runs", d.command)
		}
	}
}

// TestWitnessOfAServer: three servers run the files of init, with TLS and the default TTL. The one whose isolated agent is in a
// turn is killed. The seat is claimed on its witness's word, when its programs are gone, and the mail is completed once.
func TestWitnessOfAServer(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "fleet")
	ports := natstest.FreePorts(t, 9)
	(&running{t: t}).must(nil, "init", dir, "--company", lingeringCompany(t), "--server", "a="+ports[0], "--server", "b="+ports[3], "--server", "c="+ports[6])
	nodes := map[string]*running{}
	for _, id := range []string{"a", "b", "c"} {
		nodes[id] = launchIn(t, filepath.Join(dir, id), nil, "run", "--config", "node.yaml", "--company", "company.yaml")
	}
	for _, n := range nodes {
		n.awaitAPI(fleetLimit)
		n.await(fleetLimit, "msg=node_presence_claimed")
	}
	do := func(n *running, args ...string) string { // as a process, which can be told whom to trust
		t.Helper()
		cmd := exec.CommandContext(t.Context(), releasedBuild(t), append([]string{"--addr", n.url, "--token-file", dir + "/admin.token"}, args...)...)
		cmd.Env = append(os.Environ(), "SSL_CERT_FILE="+dir+"/ca.pem")
		out, err := launcher.Output(cmd)
		if err != nil {
			t.Fatal(err)
		}

		return out
	}

	id := holderOf(t, nodes)
	victim := nodes[id]
	do(victim, "send", "clerk", "--id", "m1")
	programs := victim.awaitLingerer()
	witness := victim.witness()
	cfg, _, err := nodeconfig.Load(filepath.Join(dir, id, "node.yaml"), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	environment, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", witness.pid)) // only root may
	if _, secret := cfg.Stream.Cluster.Secret(); strings.Contains(witness.command+string(environment), secret) {
		t.Error("the witness shows the cluster's secret")
	}

	victim.Kill()
	delete(nodes, id)
	heir := nodes[holderOf(t, nodes)]
	wantEnded(t, programs)
	awaitEnd(t, witness.pidfd)
	if got := do(heir, "send", "clerk", "--id", "m1", "--wait=2m"); !strings.Contains(got, "again") {
		t.Errorf("the reply is %s", got)
	}

	history := filepath.Join(t.TempDir(), "history.jsonl")
	do(heir, "event", "export", "--file", history)
	do(heir, "audit", "--file", history)
	if n := strings.Count(read(t, history), `"turn-completed"`); n != 1 {
		t.Errorf("the mail has %d completions", n)
	}
	over, ends := takeovers(fleetIn(t, history))
	if len(over) != 1 || len(ends) != 1 || over[0].Ended == 0 {
		t.Fatalf("the seat was claimed over %+v, after the ends %+v", over, ends)
	}
	if strings.Contains(victim.Log.Text()+heir.Log.Text()+witness.command+string(environment), ends[0].Secret) {
		t.Error("the witness's secret is in a log, or was shown by its process")
	}
}

// TestWitnessWaitsForEveryKeeper: nodes without a replica have leases of ten minutes. One is killed while its keepers are suspended,
// and keeps its seat until they have ended its programs. The other then stops in order, and leaves no process.
func TestWitnessWaitsForEveryKeeper(t *testing.T) {
	t.Parallel()
	url := externalBroker(t)
	company := lingeringCompany(t)
	nodes := map[string]*running{}
	for _, id := range []string{"a", "b"} {
		nodes[id] = startNode(t, fleetNode(t, id, url, company, "--coordination-lease-ttl-seconds", "600")...)
		nodes[id].await(fleetLimit, "msg=node_presence_claimed")
	}
	id := holderOf(t, nodes)
	victim, heir := nodes[id], nodes[other(id)]
	heir.must(nil, "send", "clerk", "--id", "m1")
	programs := victim.awaitLingerer()
	keepers := victim.below("tenure-keeper")

	for _, k := range keepers {
		k.signal(unix.SIGSTOP)
		t.Cleanup(func() { _ = unix.PidfdSendSignal(k.pidfd, unix.SIGCONT, nil, 0) })
	}
	victim.Kill()
	if _, _, code := heir.tenure("send", "clerk", "--id", "m1", "--wait=2s"); code == 0 || heir.Log.Count("msg=seat_attached") > 0 {
		t.Error("the seat has moved while its programs run")
	}

	for _, k := range keepers {
		k.signal(unix.SIGCONT)
	}
	heir.await(fleetLimit, "msg=seat_attached")
	wantEnded(t, programs)
	heir.must(nil, "send", "clerk", "--id", "m1", "--wait")
	heir.must(nil, "audit")

	all := heir.below("")
	heir.stop()
	for _, d := range all {
		if !d.ended() {
			t.Errorf("%q has outlived an orderly stop", d.command)
		}
	}
	if n := heir.Log.Count("witness"); n > 0 {
		t.Errorf("%d lines of the log are about the witness", n)
	}
}

// TestSandboxDoesNotHoldUpTheWitness: with leases of ten minutes, a killed node's seat moves while its sandbox goes on.
func TestSandboxDoesNotHoldUpTheWitness(t *testing.T) {
	t.Parallel()
	dir, company := jobCompany(t)
	url := externalBroker(t)
	a := startNode(t, fleetNode(t, "a", url, company, "--coordination-lease-ttl-seconds", "600")...)
	id := a.suspend("run").ID
	fleettest.Eventually(t, time.Minute, "the command runs", func() bool { return a.must(nil, "job", "logs", id) == "begun\n" })
	sandbox := a.below("_sandboxes")[0]
	b := startNode(t, fleetNode(t, "b", url, company, "--coordination-lease-ttl-seconds", "600")...)
	b.awaitReady()

	a.Kill()
	b.awaitHeld(0, 1, fleetLimit)
	if sandbox.ended() {
		t.Error("the sandbox has ended with its node")
	}

	if err := os.Remove(dir + "/gate"); err != nil {
		t.Fatal(err)
	}
	awaitNoSandbox(t, startNode(t, a.Cmd.Args[1:]...))
}

// TestWithoutProofTheLeaseLapses: a frozen node's witness says nothing, and a node whose witness was killed warns and goes on.
func TestWithoutProofTheLeaseLapses(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(*running){
		"frozen": func(p *running) { p.Signal(syscall.SIGSTOP) },
		"killed after its witness": func(p *running) {
			p.witness().signal(unix.SIGKILL)
			p.await(fleetLimit, "level=WARN msg=witness_lost")
			p.await(fleetLimit, "msg=alarm_raised")
			if out := p.must(nil, "fleet"); !strings.Contains(out, "has lost its witness") {
				p.t.Errorf("the fleet shows no alarm:\n%s", out)
			}
			p.must(nil, "send", "clerk", "--wait")
			p.Kill()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes := shopFleet(t, t.TempDir(), `read -r turn; echo '{"type":"done"}'`, "a", "b")
			id := holderOf(t, nodes)
			heir := nodes[other(id)]
			mark := heir.mark()
			lose(nodes[id])

			heir.awaitFrom(mark, fleetLimit, "msg=seat_attached")
			over, ends := takeovers(exportOf(t, heir))
			if len(ends) > 0 || len(over) == 0 || over[len(over)-1].Unseen.Duration() < nodeconfig.MinTTLSeconds*time.Second {
				t.Errorf("the seat was claimed over %+v, after the ends %+v", over, ends)
			}
		})
	}
}

func TestALoneNodeHasNoWitness(t *testing.T) {
	t.Parallel()
	n := startNode(t, "run", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--company", echoFile(t, 1))
	if all := descendantsOf(t, n.Cmd.Process.Pid); len(all) > 0 {
		t.Errorf("it has started %q", all[0].command)
	}
}
