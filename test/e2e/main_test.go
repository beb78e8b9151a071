package e2e_test

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/cli"
	nodewitness "github.com/seat-tenure/tenure/internal/fleet/witness"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestMain makes the test binary the program, or a keeper of a runner's program,
// when it was started as one; else it runs the tests and looks for goroutines
// that nobody waited for.
func TestMain(m *testing.M) {
	subprocess.KeepIfAsked()
	nodewitness.RunIfAsked(context.Background())
	if len(os.Args) > 1 && strings.HasPrefix(os.Args[1], "demo-") { // nodes start it without their variables
		cli.Main("")
	}
	if len(os.Args) > 2 && os.Args[1] == noLandlockArg {
		panic(execWithoutLandlock(os.Args[2:]))
	}
	if os.Getenv(asTenure) != "" {
		cli.Main("")
	}
	if code, is := fleettest.AgentCode(); is {
		os.Exit(code)
	}
	if len(os.Args) == 3 && os.Args[1] == "test-shop" {
		shop(os.Args[2])
		return
	}

	if len(os.Args) == 2 && os.Args[1] == askerArg {
		asker()
		return
	}

	if len(os.Args) == 2 && os.Args[1] == noterArg {
		noter()
		return
	}

	chooseTests()
	fleettest.Main(m)
}
