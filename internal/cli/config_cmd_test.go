package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/plain/exit"
	"github.com/seat-tenure/tenure/process/config"
)

// runConfig runs `tenure config args` in the working directory.
func runConfig(t *testing.T, args ...string) (out string, code int, err error) {
	t.Helper()
	command := configCommand()
	var b bytes.Buffer
	command.SetOut(&b)
	command.SetErr(&b)
	command.SetArgs(args)
	command.SilenceErrors, command.SilenceUsage = true, true
	err = command.ExecuteContext(t.Context())
	return b.String(), exit.CodeOf(err), err
}

// TestConfigCommands proves what the two commands print and which code they end
// with: 0 fine, 2 called wrongly, 78 for a bad configuration.
func TestConfigCommands(t *testing.T) {
	t.Chdir(t.TempDir())
	none := fmt.Sprintf("0 of %d values set", len(config.Paths()))
	if out, code, err := runConfig(t, "check"); code != exit.Fine || !strings.Contains(out, none) {
		t.Errorf("check without a file: got %d %q %v", code, out, err)
	}
	if _, code, err := runConfig(t, "check", "-c", "missing.yaml"); code != exit.BadConfig || !strings.Contains(err.Error(), "missing.yaml: cannot be read: no such file") {
		t.Errorf("check of a missing file: got %d %v, want 78", code, err)
	}
	writeFile(t, "node.yaml", `node: {id: node-7}
stream: {replicas: 3, cluster: {name: acme, listen: "127.0.0.1:6222", routes: ["127.0.0.1:6222", "127.0.0.1:6223", "127.0.0.1:6224", "127.0.0.1:6225", "127.0.0.1:6226"]}}
coordination: {type: embedded-kv}
`)
	if out, code, err := runConfig(t, "check"); code != exit.Fine || !strings.Contains(out, "\nstream.replicas is 3 on 5 servers: ") || !strings.Contains(out, "write 5\n") {
		t.Errorf("check of fewer copies than servers: got %d %q %v", code, out, err)
	}
	writeFile(t, "node.yaml", "node: {id: node-7}\napi: {listen: nowhere}\n")
	if _, code, err := runConfig(t, "check"); code != exit.BadConfig || err.Error() != `node.yaml:2:15: api.listen: "nowhere" is not host:port; write one such as 127.0.0.1:8420` {
		t.Errorf("check of node.yaml: got %d %v, want 78", code, err)
	}
	if _, code, _ := runConfig(t, "print", "-o", "xml"); code != exit.Usage {
		t.Errorf("print -o xml: got %d, want 2", code)
	}
	if _, code, _ := runConfig(t, "check", "node.yaml"); code != exit.Usage {
		t.Errorf("check with an argument: got %d, want 2", code)
	}
	out, code, err := runConfig(t, "print", "--sources", "-o", "json", "--api-listen", "127.0.0.1:9", "--logging-stderr")
	if code != exit.Fine {
		t.Fatalf("print: got %d %v", code, err)
	}
	var printed map[string]struct {
		Value  any
		Source string
	}
	if err := json.Unmarshal([]byte(out), &printed); err != nil {
		t.Fatal(err)
	}
	if p := printed["api.listen"]; p.Value != "127.0.0.1:9" || p.Source != "flag --api-listen" {
		t.Errorf("api.listen: got %+v, want the flag's", p)
	}
	if p := printed["node.id"]; p.Value != "node-7" || p.Source != "node.yaml:1:12" {
		t.Errorf("node.id: got %+v, want the file's", p)
	}
	if len(printed) != len(config.Paths()) {
		t.Errorf("got %d values, want %d", len(printed), len(config.Paths()))
	}
}

func TestConfigCheckWarnsOfMissingSecrets(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "file", "")

	for dir, warns := range map[string]bool{"missing": true, "file": true, t.TempDir(): false} {
		out, code, err := runConfig(t, "check", "--secrets-dir", dir)
		if code != exit.Fine || strings.Contains(out, "warning: secrets.dir") != warns {
			t.Errorf("%s: got %d %q %v", dir, code, out, err)
		}
	}
}
