package archtest_test

import (
	"io/fs"
	"log"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// TestMain runs the rules from the root of the module, to which their paths are relative.
func TestMain(m *testing.M) {
	if err := os.Chdir("../.."); err != nil {
		log.Fatal(err)
	}
	m.Run()
}

// rootFolders is closed: a package outside internal/ is an API that must be kept for good.
var rootFolders = strings.Fields(`aggregates audit badgerstore bench broker child clock cmd commands
	company docs duty events examples gateway graph handoff internal knowledge learning lines memory
	metrics openai operate part placement plain process projections recall refusal reload replay
	roster sagas sdk seat secret servers sim testdata tool tools transcript turn watchdog web`)

// buildOutput are folders that the Makefile writes and git ignores.
var buildOutput = []string{"bin", "data", "dist"}

func strayAtRoot(t *testing.T, root fs.FS) (stray []string) {
	t.Helper()
	entries, err := fs.ReadDir(root, ".")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		name := entry.Name()
		known := strings.HasPrefix(name, ".") || slices.Contains(rootFolders, name) || slices.Contains(buildOutput, name)
		if entry.IsDir() && !known || strings.HasSuffix(name, ".go") {
			stray = append(stray, name)
		}
	}
	return stray
}

// TestRootIsClosed proves that the root has no Go file and no new folder, and that the
// rule can fail.
func TestRootIsClosed(t *testing.T) {
	for _, name := range strayAtRoot(t, os.DirFS(".")) {
		t.Errorf("%s is new at the root: put it under internal/", name)
	}
	got := strayAtRoot(t, fstest.MapFS{"a.go": {}, "jobs/a.go": {}, "internal/job/a.go": {}, "go.mod": {}})
	if want := []string{"a.go", "jobs"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
