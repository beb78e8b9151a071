package fleettest

import (
	"regexp"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// Log keeps a process's log, and lets a test wait for a line.
type Log launcher.Log // an alias would change the released type

// NewLog has no line yet.
func NewLog() *Log { return (*Log)(launcher.NewLog()) }

// Add takes in a line.
func (l *Log) Add(line string) { (*launcher.Log)(l).Add(line) }

// Reset drops the lines so far. Nobody may be waiting for a line.
func (l *Log) Reset() { (*launcher.Log)(l).Reset() }

// From returns the lines from index i on, and a channel for the next one.
func (l *Log) From(i int) ([]string, <-chan struct{}) { return (*launcher.Log)(l).From(i) }

// Count says how many lines match.
func (l *Log) Count(pattern string) int { return (*launcher.Log)(l).Count(pattern) }

// TimeOf reads when a line was logged.
func TimeOf(tb testing.TB, line string) time.Time {
	tb.Helper()
	at, err := time.Parse(time.RFC3339Nano, regexp.MustCompile(`time=(\S+)`).FindStringSubmatch(line)[1])
	if err != nil {
		tb.Fatal(err)
	}
	return at
}
