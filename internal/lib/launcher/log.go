package launcher

import (
	"bytes"
	"regexp"
	"strings"
	"sync"
)

// Log keeps all of a process's log in memory, and lets a test wait for a line. A line arrives a moment after the process
// wrote it, so wait for it even if the process has answered since. A long run should send its output to a file.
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

// Text returns all lines so far.
func (l *Log) Text() string { return l.tail(WholeLog) }

func (l *Log) tail(lines int) string {
	all, _ := l.From(0)
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// lineWriter adds whole lines to a log. Package exec calls it from one goroutine, also when it takes both outputs.
type lineWriter struct {
	log     *Log
	partial []byte // a line without its end
}

func (w *lineWriter) Write(p []byte) (int, error) {
	for piece := range bytes.Lines(p) {
		text, whole := bytes.CutSuffix(piece, []byte("\n"))
		w.partial = append(w.partial, text...)
		if whole {
			w.log.Add(string(w.partial))
			w.partial = w.partial[:0]
		}
	}
	return len(p), nil
}

// flush adds a last line that has no end.
func (w *lineWriter) flush() {
	if len(w.partial) > 0 {
		w.log.Add(string(w.partial))
	}
}
