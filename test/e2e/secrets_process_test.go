package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// leaky writes its secret wherever it can.
const leaky = `read -r turn
echo "begins with $GITHUB_TOKEN" >&2
true < GATE/gate-1
case "$turn" in *mail-2*) echo '{"type":"failed","why":"401 for '"$GITHUB_TOKEN"'"}'; exit ;; esac
echo '{"type":"done","reply":"'"$MODE, ${#GITHUB_TOKEN} bytes, $GITHUB_TOKEN"'","account":"used '"$GITHUB_TOKEN"'"}'
`

// TestSecretsStayUntold: an agent gets a secret of its node, and writes it wherever it can. It appears in no
// argument list, log line, event, error or answer. A node that does not have the secret refuses the seat by name,
// until it has it.
func TestSecretsStayUntold(t *testing.T) {
	t.Parallel()
	const value = "correct-horse-battery"
	gate, secrets := fleettest.AgentDir(t), t.TempDir()
	document := scripted(t, strings.ReplaceAll(leaky, "GATE", gate))
	text, err := os.ReadFile(document)
	if err != nil {
		t.Fatal(err)
	}
	role := "handle: writer, secrets: {github: writer-github}, env: {GITHUB_TOKEN: 'Bearer ${secret:github}', MODE: fast}"
	if err := os.WriteFile(document, []byte(strings.Replace(string(text), "handle: writer", role, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	p := startNode(t, "run", "--api-listen", "127.0.0.1:0", "--data-dir", t.TempDir(), "--company", document, "--secrets-dir", secrets, "--seat-sweep-interval", "1s",
		"--logging-level", "debug")
	path := filepath.Join(secrets, "writer-github")
	p.await(startLimit, `msg=seat_acquire_failed .*writer-github.*write its value into `+path)
	if err := os.WriteFile(path, []byte(value+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p.awaitHeld(0, 1, startLimit)
	p.must(nil, "send", "writer", "--id", "mail-1")
	p.await(startLimit, `msg=runner_stderr .*begins with Bearer \[secret\]`)
	lists, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	for _, list := range lists {
		if args, _ := os.ReadFile(list); strings.Contains(string(args), value) {
			t.Errorf("%s has the secret: %q", list, args)
		}
	}
	fleettest.OpenGate(t, gate, 1)
	said := p.must(nil, "send", "writer", "--id", "mail-1", "--wait")
	if !strings.Contains(said, "fast, 28 bytes, Bearer [secret]") {
		t.Errorf("the agent says %s", said)
	}
	p.must(nil, "send", "writer", "--id", "mail-2")
	fleettest.OpenGate(t, gate, 1)
	p.await(startLimit, `msg=error_text .*401 for Bearer \[secret\]`)
	for _, ask := range [][]string{
		{"event", "export"}, {"seat", "show", "writer", "-o", "json"}, {"seat", "logs", "writer"}, {"company", "show", "-o", "json"}, {"inbox", "ls", "writer", "-o", "json"},
	} {
		if answer, errs, code := p.tenure(ask...); code != 0 || answer == "" || strings.Contains(answer, value) {
			t.Errorf("%q: exit %d, %s%s", ask, code, answer, errs)
		}
	}
	if strings.Contains(p.Log.Text(), value) {
		t.Error("the node's log has the secret")
	}
}
