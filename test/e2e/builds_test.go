package e2e_test

import (
	"os"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// olderBuild builds the program as it was one lease protocol ago.
func olderBuild(t *testing.T) (program string) {
	t.Helper()
	return buildProgram(t, t.TempDir(), "-tags", "tenure_protocol_3")
}

// released is the program as buildProgram has built it, for all tests.
var released struct {
	sync.Mutex
	path string
}

// releasedBuild is the program as it is released, without the race detector: for tests
// that start so many processes that they measure little else than it. Each turn of an exec
// runner starts one.
func releasedBuild(t *testing.T) (program string) {
	t.Helper()
	released.Lock()
	defer released.Unlock()
	if released.path == "" {
		dir, err := os.MkdirTemp(fleettest.StateDir(), "build-") //nolint:usetesting // other tests use it, too
		if err != nil {
			t.Fatal(err)
		}
		released.path = buildProgram(t, dir)
	}
	return released.path
}

func buildProgram(t *testing.T, dir string, args ...string) (program string) {
	t.Helper()
	program, err := launcher.Build(t.Context(), dir, args...)
	if err != nil {
		t.Fatal(err)
	}
	return program
}
