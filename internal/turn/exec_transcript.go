package turn

import (
	"errors"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// maxShownLine is how much of a line the transcript has, in bytes.
const maxShownLine = 4 << 10

// Transcript keeps what programs write to stderr, for people. Its methods must not block, and are
// called from any goroutine.
type Transcript interface {
	// Began is told of a run before its program starts.
	Began(req Request)
	// Wrote is told each line; cut says that its end is missing.
	Wrote(req Request, line string, cut bool)
	// Ended is told last, in words for people.
	Ended(req Request, how string)
}

// wrote returns what takes the lines of a run.
func (e Exec) wrote(req Request) func(line string, cut bool) {
	if e.Transcript == nil {
		return func(string, bool) {}
	}
	return func(line string, cut bool) { e.Transcript.Wrote(req, line, cut) }
}

// began tells the transcript that a run begins, and returns what to tell at its end.
func (e Exec) began(req Request) (ended func(Reply, error)) {
	if e.Transcript == nil {
		return func(Reply, error) {}
	}
	e.Transcript.Began(req)
	return func(reply Reply, err error) { e.Transcript.Ended(req, endOf(reply, err)) }
}

// endOf says how a run ended, without the program's last words: the transcript has them already.
func endOf(reply Reply, err error) string {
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
