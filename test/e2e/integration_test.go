package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestIntegrationPrograms runs real programs on a real node.
func TestIntegrationPrograms(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	script, file := filepath.Join(dir, "sync.sh"), filepath.Join(dir, "company.yaml")
	if err := os.WriteFile(filepath.Join(dir, "crm"), []byte("s3cret-value"), 0o600); err != nil {
		t.Fatal(err)
	}
	writeFile(t, script, `echo '{"findings":[]}'`)
	writeFile(t, file, fmt.Sprintf(`company: {name: Acme}
integrations: {accounts: {exec: [sh, %q], every: 1d, secrets: {key: crm}, env: {KEY: "${secret:key}"}}}
roles: [{handle: a, runner: {echo: {}}}, {handle: ada, kind: human}]`, script))
	node := startNode(t, "run", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--secrets-dir", dir, "--company", file)
	node.await(startLimit, `duty_released.*setup-provision-accounts`)
	if got := node.must(nil, "integration", "ls"); !strings.Contains(got, "accounts  ready") {
		t.Errorf("after the duty's pass: %s", got)
	}
	for _, c := range []struct{ script, state, want string }{
		{`cat >&2; exit 3`, "failed", `exit status 3\n{\"kind\":\"accounts\",\"revision\":1,\"epoch\":2,\"seats\":[\"a\"]}`},
		{`printf '{\n"findings": [{"seat":"a","problem":"%s: %s","fix":"renew"}]\n}' ${#KEY} $KEY`, "needs_action", `{"seat":"a","problem":"12: `},
		{`echo '{"error":"denied"}'`, "failed", "the output is not"},
		{`yes`, "failed", "64 KiB"},
		{`sleep 600 & echo '{"findings":null}'`, "ready", `"findings":[]`},
	} {
		writeFile(t, script, c.script)
		out, stderr, code := node.tenure("integration", "run", "accounts", "-o", "jsonl")
		if (code == 0) != (c.state == "ready") || !strings.Contains(out, `"state":"`+c.state) || !strings.Contains(out, c.want) || strings.Contains(out, "s3cret") {
			t.Errorf("%s: exit %d\n%s%s", c.script, code, out, stderr)
		}
	}
	if _, stderr, code := node.tenure("integration", "run", "acounts"); code != 1 || !strings.Contains(stderr, "did you mean accounts?") {
		t.Errorf("a misspelt kind: exit %d, %s", code, stderr)
	}
	node.must(nil, "audit")
}
