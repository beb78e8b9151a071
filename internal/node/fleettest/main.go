package fleettest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// variables are those that set up tests. All others with the prefix TENURE_ are settings of
// the user's own nodes and commands.
var variables = []string{"TENURE_CASES", "TENURE_SEED", "TENURE_GOLDEN", "TENURE_AGENTS"}

// Main runs a package's tests without the settings of the user's own nodes, and with a state
// folder of their own. It fails if a test leaves goroutines behind.
func Main(m *testing.M) {
	for _, pair := range os.Environ() {
		name, _, _ := strings.Cut(pair, "=")
		if strings.HasPrefix(name, "TENURE_") && !slices.Contains(variables, name) {
			_ = os.Unsetenv(name)
		}
	}
	state, err := os.MkdirTemp("", "tenure-state-")
	if err == nil {
		err = os.Setenv("XDG_STATE_HOME", state)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	goleak.VerifyTestMain(m, append(natstest.Leaks(),
		goleak.IgnoreTopFunction("github.com/golang/glog.(*fileSink).flushDaemon"),
		goleak.Cleanup(func(code int) {
			_ = os.RemoveAll(state)
			os.Exit(code)
		}))...)
}

// StateDir is a folder that lasts as long as the package's tests.
func StateDir() string { return os.Getenv("XDG_STATE_HOME") }
