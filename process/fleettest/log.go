package fleettest

import (
	"regexp"
	"sync"
	"testing"
	"time"
)

// Log keeps a process's log, and lets a test wait for a line.
type Log struct {
	mu   sync.Mutex
	all  []string
	news chan struct{} // closed and replaced at each line
}

// NewLog has no line yet.
func NewLog() *Log { return &Log{news: make(chan struct{})} }

// Add takes in a line.
func (l *Log) Add(line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, line)
	close(l.news)
	l.news = make(chan struct{})
}

// Reset drops the lines so far. Nobody may be waiting for a line.
func (l *Log) Reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = nil
}

// From returns the lines from index i on, and a channel for the next one.
func (l *Log) From(i int) ([]string, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.all[i:], l.news
}

// Count says how many lines match.
func (l *Log) Count(pattern string) int {
	re, n := regexp.MustCompile(pattern), 0
	all, _ := l.From(0)
	for _, line := range all {
		if re.MatchString(line) {
			n++
		}
	}
	return n
}

// TimeOf reads when a line was logged.
func TimeOf(tb testing.TB, line string) time.Time {
	tb.Helper()
	at, err := time.Parse(time.RFC3339Nano, regexp.MustCompile(`time=(\S+)`).FindStringSubmatch(line)[1])
	if err != nil {
		tb.Fatal(err)
	}
	return at
}
