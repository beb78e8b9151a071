package cli

import (
	"context"
	"testing"

	"github.com/seat-tenure/tenure/internal/fleet/witness"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestMain makes the test binary the keeper of a program when it was started as one. Otherwise it runs the tests, and
// looks for goroutines that nobody waited for.
func TestMain(m *testing.M) {
	subprocess.KeepIfAsked()
	witness.RunIfAsked(context.Background())
	fleettest.Main(m)
}
