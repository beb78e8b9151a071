package seat_test

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/seat"
)

// service returns a setting of the service file for systemd.
func service(t *testing.T, name string) string {
	t.Helper()
	file, err := os.ReadFile("../../../examples/fleet/tenure.service")
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(`(?m)^` + name + `=(.*)$`).FindSubmatch(file)
	if found == nil {
		t.Fatalf("the file has no %s", name)
	}
	return string(found[1])
}

// TestServiceWaitsForTurns: systemd kills no node that still waits for its turns.
func TestServiceWaitsForTurns(t *testing.T) {
	t.Parallel()
	limit := service(t, "TimeoutStopSec")
	if n, err := strconv.Atoi(strings.TrimSuffix(limit, "min")); err != nil || time.Duration(n)*time.Minute <= seat.StopsWithin {
		t.Errorf("systemd waits for %s (%v); a node may take %v", limit, err, seat.StopsWithin)
	}
}

// TestServiceAfterACrash: systemd starts the node again, and kills no keeper that still ends an agent.
func TestServiceAfterACrash(t *testing.T) {
	t.Parallel()
	const crash = "2" // the exit code of Go programs
	if codes := strings.Fields(service(t, "RestartPreventExitStatus")); slices.Contains(codes, crash) {
		t.Errorf("a node that ended with one of %s is not started again", codes)
	}
	if mode := service(t, "KillMode"); mode != "process" {
		t.Errorf("with KillMode=%s, systemd kills the keepers", mode)
	}
}
