package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/node"
)

// TestLogFileIsOpenedAgain: after a rotation the log goes on in a new file under the old name, and where there can
// be none it stays in the renamed file.
func TestLogFileIsOpenedAgain(t *testing.T) {
	path := filepath.Join(t.TempDir(), "logs", "node.log")
	if err := os.Mkdir(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	log, reopen, stop, err := node.OpenLog(t.Context(), nodeconfig.LoggingSection{Level: "info", File: path})
	if err != nil {
		t.Fatal(err)
	}
	rename := func(from, to string) {
		t.Helper()
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}
	log.Info("first")
	rename(path, path+".1")
	reopen()
	log.Info("second")
	moved := filepath.Dir(path) + ".old"
	rename(filepath.Dir(path), moved)
	reopen()
	log.Info("third")
	stop()
	for file, want := range map[string]string{"node.log.1": "", "node.log": "second log_file_kept third"} {
		text, err := os.ReadFile(filepath.Join(moved, file))
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range strings.Fields(want) {
			if !strings.Contains(string(text), "msg="+line) {
				t.Errorf("%s lacks the line %s:\n%s", file, line, text)
			}
		}
	}
}
