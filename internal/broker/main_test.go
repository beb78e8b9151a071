package broker_test

import (
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

func TestMain(m *testing.M) {
	if dir := os.Getenv(lockHelperEnv); dir != "" {
		os.Exit(holdLock(dir))
	}
	goleak.VerifyTestMain(m, natstest.Leaks()...)
}

// rounds returns how often a race is run: full times under `make ci-full ONLY=cases`, and otherwise short times.
func rounds(short, full int) int {
	if os.Getenv("TENURE_CASES") == "full" {
		return full
	}
	return short
}

// pass lets that much of a bubble's virtual time go by.
func pass(d time.Duration) { <-time.After(d) }

// enough bounds what a test waits for; nothing that works comes near it.
const enough = 2 * time.Minute

func inMemory(t *testing.T) *broker.Memory {
	t.Helper()
	conn, err := broker.NewMemory(broker.Config{Prefix: natstest.Prefix, LeaseTTL: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	return conn
}
