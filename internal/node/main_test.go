package node_test

import (
	"context"
	"os"
	"testing"

	"github.com/seat-tenure/tenure/internal/fleet/witness"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestMain makes the test binary a broker, an agent, or a keeper of a runner's
// program, when it was started as one; else it runs the tests and looks for
// goroutines that nobody waited for.
func TestMain(m *testing.M) {
	subprocess.KeepIfAsked()
	witness.RunIfAsked(context.Background())
	for _, other := range []func() (int, bool){brokerCode, fleettest.AgentCode} {
		if code, is := other(); is {
			os.Exit(code)
		}
	}
	fleettest.Main(m)
}
