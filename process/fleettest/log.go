package fleettest

import (
	"regexp"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/check/launcher"
)

// Log keeps a process's log, and lets a test wait for a line.
type Log = launcher.Log

// NewLog has no line yet.
func NewLog() *Log { return launcher.NewLog() }

// TimeOf reads when a line was logged.
func TimeOf(tb testing.TB, line string) time.Time {
	tb.Helper()
	at, err := time.Parse(time.RFC3339Nano, regexp.MustCompile(`time=(\S+)`).FindStringSubmatch(line)[1])
	if err != nil {
		tb.Fatal(err)
	}
	return at
}
