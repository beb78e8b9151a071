package e2e_test

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/cmd/node/cli"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// waitSays sends mail with --wait, and interrupts the wait once the command has said what matches the pattern.
func (p *running) waitSays(handle, pattern string) {
	p.t.Helper()
	ctx, cancel := context.WithCancel(p.t.Context())
	defer cancel()
	want, said := regexp.MustCompile(pattern), ""
	stderr := writerFunc(func(b []byte) (int, error) {
		said += string(b)
		if want.MatchString(said) {
			cancel()
		}
		return len(b), nil
	})
	code := cli.Run(ctx, []string{"--addr", p.url, "--timeout", "2m", "send", handle, "--wait"}, nil, io.Discard, stderr)
	if code != exitcode.TimedOut || !want.MatchString(said) {
		p.t.Errorf("send --wait to %s: exit %d, want %s in\n%s", handle, code, pattern, said)
	}
}

// TestEveryViewSaysWhyAnAgentFails: of an agent whose program does not start, the first command that
// a person tries names the file, whichever node it asks. So it is with the last line of a long
// trace, and a seat that is paused is said to be while its mail is waited for.
func TestEveryViewSaysWhyAnAgentFails(t *testing.T) {
	t.Parallel()
	missing := filepath.Join(t.TempDir(), "no-agent.py")
	if err := os.WriteFile(missing, []byte("#!/no/such/python\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	traced := `i=0; while [ $i -lt 40 ]; do echo "  File agent.py, line $i, in think" >&2; i=$((i+1)); done; echo "KeyError: ACME_TOKEN" >&2; exit 1`
	program, err := json.Marshal([]string{"sh", "-c", traced})
	if err != nil {
		t.Fatal(err)
	}
	doc := companyFile(t, "company.yaml", "handle: lead, runner: {echo: {}}, placement: {node: a}",
		"handle: writer, runner: {exec: ["+missing+"]}, placement: {node: a}",
		"handle: editor, runner: {exec: "+string(program)+"}, placement: {node: a}")
	url := externalBroker(t)
	a, b := startFleetNode(t, "a", url, doc), startFleetNode(t, "b", url, doc)
	a.awaitHeld(0, 3, 30*time.Second)

	b.waitSays("writer", `(?s)(attempt \d+ failed: `+regexp.QuoteMeta(missing)+` could not be started.*){2}`)
	a.waitSays("editor", "KeyError: ACME_TOKEN")
	// An overview leaves out what a slow node has to tell, so it is asked for again.
	for _, node := range []*running{a, b} {
		for _, verb := range []string{"fleet", "seat ls --failing", "seat ls", "seat show writer", "seat explain writer", "inbox ls writer", "inbox peek writer"} {
			fleettest.Eventually(t, startLimit, verb+" names the file", func() bool {
				got, _, code := node.tenure(strings.Fields(verb)...)
				return code == exitcode.Fine && strings.Contains(got, filepath.Base(missing))
			})
		}
		fleettest.Eventually(t, startLimit, "seat ls has the trace's last line once, and nothing unknown", func() bool {
			got := node.must(nil, "seat", "ls")
			return strings.Count(got, "KeyError: ACME_TOKEN") == 1 && !strings.Contains(got, "unknown")
		})
	}
	b.must(nil, "seat", "pause", "lead", "--reason", "a review")
	a.awaitOutput(t, exitcode.Fine, "a review", "seat", "show", "lead")
	if _, errs, code := a.tenure("send", "lead", "--wait=1s"); code != exitcode.TimedOut || strings.Count(errs, "lead is paused (") != 1 || !strings.Contains(errs, "a review") {
		t.Errorf("send --wait to a paused seat: exit %d\n%s", code, errs)
	}
}

// TestSeatThatLacksSomething: a seat is refused by a node that does not have what its agent needs, and the commands
// that say where a seat is name what is missing.
func TestSeatThatLacksSomething(t *testing.T) {
	t.Parallel()
	doc := fileOf(t, "company.yaml", `company: {name: Acme}
servers: {shop: {command: [/no/such/shop-mcp]}}
roles:
  - {handle: clerk, servers: [shop], runner: {exec: [sh]}}
  - {handle: writer, runner: {exec: [/no/such/agent]}}
  - {handle: triage, runner: {model: {prompt: Sort the mail.}}}
`)
	a := startFleetNode(t, "a", externalBroker(t), doc)
	for handle, why := range map[string]string{
		"clerk": "the server shop: /no/such/shop-mcp could not be started", "writer": "/no/such/agent could not be started: no such file",
		"triage": "this node has no language model",
	} {
		a.await(startLimit, `msg=seat_acquire_failed .*seat=`+handle)
		for _, verb := range []string{"seat explain " + handle, "seat show " + handle, "seat ls --failing", "fleet"} {
			fleettest.Eventually(t, startLimit, verb+" says "+why, func() bool {
				return strings.Contains(a.must(nil, strings.Fields(verb)...), why)
			})
		}
	}
}

// TestSeatGoesWhereItsSecretIs: a seat runs on the node that has its agent's secret, also when a new revision
// names another one.
func TestSeatGoesWhereItsSecretIs(t *testing.T) {
	t.Parallel()
	naming := func(secret string) string {
		return companyFile(t, "company.yaml", "handle: writer, secrets: {key: "+secret+"}, env: {KEY: '${secret:key}'}, runner: {exec: [sh]}")
	}
	url, nodes := externalBroker(t), map[string]*running{}
	for _, id := range []string{"a", "b"} {
		secrets := t.TempDir()
		if err := os.WriteFile(filepath.Join(secrets, "key-of-"+id), []byte("correct horse"), 0o600); err != nil {
			t.Fatal(err)
		}
		nodes[id] = startFleetNode(t, id, url, naming("key-of-b"), "--secrets-dir", secrets)
	}
	nodes["b"].await(startLimit, `msg=seat_attached .*seat=writer`)
	nodes["b"].must(nil, "company", "apply", naming("key-of-a"), "--reason", "a new key")
	nodes["b"].await(startLimit, `msg=seat_agent_missing .*seat=writer .*key-of-a`)
	nodes["a"].await(startLimit, `msg=seat_attached .*seat=writer`)
}

// TestSeatStaysWhileItsVaultIsSilent: a new revision takes no seat whose role it leaves as it was, although the node
// cannot read that seat's secret now.
func TestSeatStaysWhileItsVaultIsSilent(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	vault, silent := filepath.Join(dir, "vault"), filepath.Join(dir, "silent")
	writeFile(t, vault, "[ ! -e "+silent+" ] && echo correct horse")
	running := func(program string) string {
		return companyFile(t, "company.yaml", "handle: artist, secrets: {key: k}, env: {KEY: '${secret:key}'}, runner: {exec: [sh]}",
			"handle: writer, runner: {exec: ["+program+"]}")
	}
	p := startNode(t, "run", "--api-listen", "127.0.0.1:0", "--data-dir", t.TempDir(), "--company", running("sh"), "--secrets-command", "sh,"+vault)
	p.awaitHeld(0, 2, startLimit)
	writeFile(t, silent, "")
	p.must(nil, "company", "apply", running("/no/such/agent"), "--reason", "another agent for the writer", "--force")
	// The node looks at its seats in the order of their names.
	if first := p.await(startLimit, `msg=seat_agent_missing `); !strings.Contains(first, "seat=writer") {
		t.Errorf("the artist's role is the same, but: %s", first)
	}
}

// TestStoppedNodeIsCalledSilent: a process that is stopped with SIGSTOP is called silent by every
// view of another node, with when its patient seat will move, before its lease is over.
func TestStoppedNodeIsCalledSilent(t *testing.T) {
	t.Parallel()
	url, lease := externalBroker(t), []string{"--coordination-lease-ttl-seconds", "30"}
	doc := companyFile(t, "company.yaml", seatLine("writer", ", failover: patient, placement: {node: a}"))
	a, b := startFleetNode(t, "a", url, doc, lease...), startFleetNode(t, "b", url, doc, lease...)
	a.awaitHeld(0, 1, startLimit)
	fleettest.Eventually(t, startLimit, "b sees that a lives", func() bool {
		out, _, _ := b.tenure("seat", "ls") // it fails until b has read the log
		return strings.Contains(out, "HELD")
	})
	a.Signal(syscall.SIGSTOP)
	defer a.Signal(syscall.SIGCONT)
	fleettest.Eventually(t, 20*time.Second, "b calls a silent", func() bool {
		return strings.Contains(b.must(nil, "node", "ls"), "silent for 1")
	})
	for verb, want := range map[string]string{
		"node ls": "READY, silent for ", "fleet": "2 (1 silent)", "seat ls": "HELD, node silent, moves in ", "seat show writer": "the seat moves in ",
	} {
		if got := b.must(nil, strings.Fields(verb)...); !strings.Contains(got, want) {
			t.Errorf("%s: want %q in\n%s", verb, want, got)
		}
	}
	if _, page, err := fleettest.Client(t, b.url).Get(t.Context(), "/metrics"); err != nil || !strings.Contains(string(page), "\ntenure_nodes_silent 1\n") {
		t.Errorf("the metrics do not count it (%v)", err)
	}
}
