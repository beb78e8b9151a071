package program

import (
	"errors"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// maxShownLine is how much of a line the transcript has, in bytes.
const maxShownLine = 4 << 10

// Transcript keeps what programs write to stderr, for people. Its methods must not block, and are
// called from any goroutine.
type Transcript interface {
	// Began is told of a run before its program starts.
	Began(req runner.Request)
	// Wrote is told each line; cut says that its end is missing.
	Wrote(req runner.Request, line string, cut bool)
	// Ended is told last, in words for people.
	Ended(req runner.Request, how string)
}

// wrote returns what takes the lines of a run.
func (e Exec) wrote(req runner.Request) func(line string, cut bool) {
	if e.Transcript == nil {
		return func(string, bool) {}
	}
	return func(line string, cut bool) { e.Transcript.Wrote(req, line, cut) }
}

// began tells the transcript that a run begins, and returns what to tell at its end.
func (e Exec) began(req runner.Request) (ended func(runner.Reply, error)) {
	if e.Transcript == nil {
		return func(runner.Reply, error) {}
	}
	e.Transcript.Began(req)
	return func(reply runner.Reply, err error) { e.Transcript.Ended(req, endOf(reply, err)) }
}

// endOf says how a run ended, without the program's last words: the transcript has them already.
func endOf(reply runner.Reply, err error) string {
	switch {
	case err == nil && reply.JSON == nil:
		return "broken off by a panic; the node's log has it"
	case err == nil:
		return "done"
	}
	text := err.Error()
	var traced interface {
		error
		fmt.Stringer // of a Trace
	}
	if errors.As(err, &traced) {
		text = strings.Replace(text, traced.String(), "", 1)
	}
	return events.Shorten(text, maxShownLine)
}
