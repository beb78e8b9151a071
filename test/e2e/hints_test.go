package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestHints types what people type, against a real node.
func TestHints(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "company.yaml")
	writeFile(t, file, "company: {name: Acme}\nroles:\n- {handle: show, runner: {echo: {}}}\n- {handle: env, env: {A: $TOKEN}, runner: {exec: [cat]}}\n")
	node := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0", "--company", file)
	node.awaitHeld(0, 2, startLimit)
	for _, c := range []struct{ line, stdout, stderr string }{
		{"send show --id x --data 1 '--wait=2 min'", "done", ""},
		{"send show --id x --data 1 --wait -o jsonl", `"skipped":true`, "this mail is skipped"},
		{"seat pause env --reason test", "", ""},
		{"send env --id y", "sent", ""},
		{"send env --id y", "sent", "can run in its place"},
		{"send show --type github.issue", "sent", "runs no turn"},
		{"saga ls --seat shwo", "", "did you mean show?"},
		{"fleet --timeout 1d --addr " + node.url + "/graphql", "READY", ""},
		{"company validate -o jsonl " + file, `"warnings":[{"path":"roles[1].env.A","line":4,"column":26`, "${secret:NAME}"},
		{"company apply --reason test " + file, "unchanged", ":4:26: "},
	} {
		stdout, stderr, code := node.tenure(words(c.line)...)
		if code != 0 || !strings.Contains(stdout, c.stdout) || !strings.Contains(stderr, c.stderr) || c.stderr == "" && strings.Contains(stderr, "warning") {
			t.Errorf("%s: exit %d\n%s%swant %q and %q", c.line, code, stdout, stderr, c.stdout, c.stderr)
		}
	}
	if _, stderr, _ := node.tenure("seat", "who", "show", "--at", "2001-03-01 09:00 +01:00"); !strings.Contains(stderr, "at 2001-03-01T08:00:00Z") {
		t.Errorf("the error does not say how --at was read: %s", stderr)
	}
	launch(t, "event", "tail", "--seat", "shwo", "--addr", node.url).await(startLimit, `did you mean show\?`)
}
