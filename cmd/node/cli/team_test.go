package cli_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/cli"
)

const electing = `{"errors":[{"message":"the broker did not answer","extensions":{"code":"UNAVAILABLE"}}]}`

func runTenure(t *testing.T, args ...string) (code int, out, errs string) {
	var stdout, stderr bytes.Buffer
	code = cli.Run(t.Context(), args, strings.NewReader(""), &stdout, &stderr)

	return code, stdout.String(), stderr.String()
}

// scriptedNode returns the address of a node that gives these answers, and then repeats the last.
func scriptedNode(t *testing.T, answers ...string) string {
	var asked atomic.Int32
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, answers[min(int(asked.Add(1)), len(answers))-1])
	}))
	t.Cleanup(node.Close)

	return node.URL
}

func privateFile(t *testing.T, path, text string) string {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	return path
}

func TestADiffSumsUpWholeRoles(t *testing.T) {
	t.Parallel()
	changes, _ := json.Marshal([]map[string]any{
		{"path": "roles[dev].sandbox.command", "before": "(hidden)", "after": "(hidden)"},
		{"path": "roles[dev].sandbox.setup", "after": "(hidden)"},
		{"path": "roles[old].handle", "before": "old"},
		{"path": "roles[old].runner.echo", "before": ""},
		{"path": "roles[web].concurrency", "after": "30"},
		{"path": "roles[web].handle", "after": "web"},
		{"path": "roles[web].runner.prompt", "after": "Test.\n" + strings.Repeat("ü", 100)},
		{"path": "roles[web].sandbox.command", "after": "(hidden)"},
		{"path": "roles[web].title", "after": "\x1b[2J"},
		{"path": "roles[www].handle", "after": "www"},
		{"path": "roles[www].runner.prompt", "after": "Test.\n" + strings.Repeat("ü", 100)},
		{"path": "roles[www].sandbox.command", "after": "(hidden)"},
	})
	want := `
roles[dev].sandbox.command
~ changed; the values are hidden, because they may hold a credential
roles[dev].sandbox.setup
+ (hidden)
roles[old] (removed)
- runner.echo: (empty)
roles[web] (added)
+ concurrency: 30
+ runner.prompt: Test. ` + strings.Repeat("ü", 100) + `
+ sandbox.command: (hidden); title: "\x1b[2J"
roles[www] (added)
+ runner.prompt as in roles[web]; sandbox.command: (hidden)
`

	node := scriptedNode(t, fmt.Sprintf(`{"data":{"applyCompany":{"review":{"changeCount":12,"changes":%s}}}}`, changes))
	file := privateFile(t, t.TempDir()+"/company.yaml", "company: {name: Acme}\nroles: []")
	if code, out, errs := runTenure(t, "--addr", node, "company", "diff", file); code != 0 || !strings.HasSuffix(out, want) {
		t.Errorf("exit %d: %s\n%s", code, errs, out)
	}
}

func TestInitAndConfigCheckTellOfSecrets(t *testing.T) {
	t.Chdir(t.TempDir())
	privateFile(t, "team.yaml", "company: {name: Acme}\nroles: [{handle: dev, runner: {exec: [sh]}, secrets: {a: forge, b: model}}]")
	check := func(wantCode int, want string, args ...string) {
		t.Helper()
		code, out, errs := runTenure(t, args...)
		if code != wantCode || !strings.Contains(out+errs, want) {
			t.Errorf("%q: exit %d: %s%swant %d and %q", args, code, out, errs, wantCode, want)
		}
	}

	check(0, "does not have: forge, model; set secrets.dir or secrets.command", "config", "check", "--company", "team.yaml")
	check(0, "default\nseats", "config", "check", "--company", "team.yaml", "--secrets-command", "false")
	check(78, "absent.yaml cannot be read", "config", "check", "--company", "absent.yaml")
	check(0, "mkdir -m 700 fleet/node-0/secrets", "init", "fleet", "--company", "team.yaml")

	t.Chdir("fleet/node-0")
	privateFile(t, "secrets/forge", "token")
	check(0, "does not have: model; write each into a file of that name in secrets", "config", "check")
	privateFile(t, "secrets/model", "key")
	check(0, "default\nseats", "config", "check")

	privateFile(t, "company.yaml", "[")
	check(0, "default\nseats", "config", "check")
}

func TestAWaitThatEndsWithAJobSaysHowToFollowIt(t *testing.T) {
	t.Parallel()
	job := "job-" + strings.Repeat("a", 32)
	for reply, tells := range map[string]bool{`{"job":"` + job + `"}`: true, `{"job":"baker"}`: false, `{"job":"` + job + `","text":"Done."}`: false} {
		node := scriptedNode(t, `{"data":{"sendMessage":{"id":"m","mailSequence":"1"},"completion":{"outcome":"done","reply":`+reply+`}}}`)

		code, out, errs := runTenure(t, "--addr", node, "schedule", "run", "dev", "nightly", "--wait")
		if code != 0 || !strings.Contains(out, reply) || strings.Contains(errs, "`tenure job wait "+job+"`") != tells {
			t.Errorf("with %s: exit %d: %s%s", reply, code, out, errs)
		}
	}
}

func TestFollowingAJobOutlastsAnElectionAtItsStart(t *testing.T) {
	t.Parallel()
	const ended = `{"data":{"jobSteps":{"steps":[],"ended":true},"jobLog":"","job":{"id":"job-1","kind":"SANDBOX","state":"ENDED","end":"COMPLETED"}}}`
	for _, command := range []string{"job show job-1 --steps -f", "job logs job-1 -f", "job wait job-1"} {
		args := append(strings.Fields(command), "--addr", scriptedNode(t, electing, electing, ended))
		if code, out, errs := runTenure(t, args...); code != 0 {
			t.Errorf("%s: exit %d: %s%s", command, code, out, errs)
		}
	}

	for _, command := range []string{"job show job-1 --steps", "job logs job-1", "job wait job-1 --timeout 1ms"} {
		args := append(strings.Fields(command), "--addr", scriptedNode(t, electing))
		if code, out, errs := runTenure(t, args...); code != 1 || !strings.Contains(errs, "did not answer") {
			t.Errorf("%s: exit %d: %s%s", command, code, out, errs)
		}
	}
}
