package turn_test

import (
	"os"
	"testing"

	"go.uber.org/goleak"

	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// The test binary is also the keeper of the programs that tests start.
func TestMain(m *testing.M) {
	runnertest.KeepIfAsked()
	if os.Getenv("GORACE") == "" { // else a keeper that is built with the race detector sleeps for a second when it exits
		os.Setenv("GORACE", "atexit_sleep_ms=0")
	}
	goleak.VerifyTestMain(m, natstest.Leaks()...)
}
