package cli

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/setup"
)

// An unset shell variable must not turn three servers into one, or a company into the example.
func TestInitRefusesEmptyValues(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{"--server", "--company"} {
		if _, said, code := runHere(t, "init", t.TempDir(), flag, ""); code != 2 || !strings.Contains(said, flag+" is empty") {
			t.Errorf("%s: exit code %d: %s", flag, code, said)
		}
	}
}

func TestRestoreOutsideTheNodesDirectoryChangesNothing(t *testing.T) {
	t.Parallel()
	var made setup.Result
	printed, said, code := runHere(t, "init", t.TempDir(), "--server", "a=127.0.0.1,b=127.0.0.2,c=127.0.0.3", "-o", "json")
	if err := json.Unmarshal([]byte(printed), &made); err != nil || code != 0 {
		t.Fatalf("init: exit code %d, %v: %s", code, err, said)
	}

	data := t.TempDir()
	_, said, code = runHere(t, "backup", "restore", "--join", "--config", made.Nodes[0].Config, "--data-dir", data)
	if left, _ := os.ReadDir(data); code != 78 || !strings.Contains(said, "ca.pem") || len(left) > 0 {
		t.Errorf("exit code %d, left %v, and said %s", code, left, said)
	}
}
