package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestApplyReviewsAFile asks a node that does not hold the seat, so that the holder answers over the bus.
func TestApplyReviewsAFile(t *testing.T) {
	t.Parallel()
	const first = `company: {name: Acme}
servers: {shop: {command: [tenure, demo-shop]}}
roles:
  - {handle: desk, title: Desk, placement: {node: a}, secrets: {key: absent}, servers: [shop], runner: {exec: [sh]}}
  - {handle: clerk, placement: {node: nowhere}, runner: {model: {prompt: "One.\nTwo.\nThree."}}}
`
	edited := func(from, to string) string { return fileOf(t, "company.yaml", strings.Replace(first, from, to, 1)) }
	url := externalBroker(t)
	startFleetNode(t, "a", url, edited("", "")).awaitHeld(0, 1, startLimit)
	b := startFleetNode(t, "b", url, edited("", ""))
	fleettest.Eventually(t, startLimit, "b knows the holder", func() bool {
		seats, _, _ := b.tenure("seat", "ls") // it fails until b has read the event log
		return strings.Contains(seats, "HELD")
	})

	const (
		apply = "apply --reason test"
		typo  = "rules: [{tool: shop__refnd, then: deny}]"
	)
	started := filepath.Join(t.TempDir(), "started")

	for _, c := range []struct {
		verb, from, to string
		code           int
		says           string
	}{
		{apply, "title: Desk", typo, exitcode.BadConfig, "did you mean shop__refund?"},
		{"apply --dry-run", "title: Desk", typo, exitcode.BadConfig, "--force"},
		{"diff", "title: Desk", typo, exitcode.Fine, "warning: roles[desk]: the seat would stop"},
		{apply, "title: Desk", "env: {KEY: '${secret:key}'}", exitcode.BadConfig, `secret "absent"`},
		{apply, "demo-shop]", "demo-shop], env: {KEY: '${secret:key}'}", exitcode.BadConfig, `the server shop: secret "absent"`},
		{apply, "tenure, demo-shop", "/no/such/server", exitcode.BadConfig, "/no/such/server"},
		{apply, "[sh]", "[/no/such/agent, hunter2]", exitcode.BadConfig, "/no/such/agent"},
		{apply, "exec: [sh]", "acp: [/no/such/agent, hunter2], prompt: Help.", exitcode.BadConfig, "would stop"},
		{apply, "roles:", "hooks: {h: {to: desk, verify: github, secret: absent}}\nroles:", exitcode.BadConfig, "hooks.h.secret: no node can read"},
		{apply, "node: a", "node: c", exitcode.BadConfig, "matches its placement"},
		{"apply --dry-run", "tenure, demo-shop", "touch, " + started, exitcode.Fine, "not checked: roles[desk]"},
		{"apply --dry-run", "[sh]", "[touch, " + started + "]", exitcode.Fine, "exec\n~ changed; the values are hidden"},
		{"diff", "Two.", `\e[2J`, exitcode.Fine, `+ "\x1b[2J"`},
		{"diff", `One.\nTwo.\nThree.`, `1\nTwo.\n3\n4`, exitcode.Fine, "prompt\n- One.\n+ 1\n- Three.\n+ 3\n+ 4\n"},
		{"diff", "roles:", "retention: {turns: 1m}\nroles:", exitcode.Fine, "deleted for good"},
		// Nothing has been applied so far.
		{apply + " --expected-revision 1", "Two.", "Be kind.", exitcode.Fine, "prompt\n- Two.\n+ Be kind.\nwarning: roles[clerk]: the seat cannot start"},
		{"diff", "Desk", "Support", exitcode.Fine, "changed in revision 2: roles[clerk].runner.model.prompt;"},
		{apply + " --force -o jsonl", "title: Desk", typo, exitcode.Fine, `"revision":3`},
	} {
		stdout, stderr, code := b.tenure(append(strings.Fields("company "+c.verb), edited(c.from, c.to))...)
		if code != c.code || !strings.Contains(stdout+stderr, c.says) || strings.Contains(stdout+stderr, "hunter2") {
			t.Errorf("%s with %s: exit %d\n%s%swant %d and %q", c.verb, c.to, code, stdout, stderr, c.code, c.says)
		}
	}

	if _, err := os.Stat(started); err == nil {
		t.Error("a node has run a program of a file that was not applied")
	}
}
