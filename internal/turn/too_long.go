package turn

import (
	"bytes"
	"errors"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/runner/service"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// errTooLong is in the error of each run that failed because something was over a limit of size.
var errTooLong = errors.New("it wrote a message that is too long to be read")

// Is makes it an errTooLong if the agent said so, or its answer could not be read.
func (e *FailedError) Is(target error) bool { return e.tooLong && target == errTooLong }

// Is makes it an errTooLong if the fault is one of size.
func (e *ProtocolError) Is(target error) bool {
	return target == errTooLong && (e.What == lineTooLong || e.What == turnTooLong)
}

// tooLong reports whether the attempt fails its mail for good, as one does whose reply is too large to be kept. Another
// attempt would cost as much, and most likely write the same.
func (a *attempt) tooLong() bool {
	over := errors.Is(a.err, errTooLong) || errors.Is(a.err, service.ErrTooLong)
	return over && a.mayFailForGood()
}

// answerTooLong is the error of an agent whose answer was skipped.
func answerTooLong(t Trace) error {
	return &FailedError{Why: "its answer is a line that is too long to be read; have it call the tool submit", tooLong: true, Trace: t}
}

// edgesOf returns the beginning and the end of a line that was too long, with a newline between them, or false for any other line.
func edgesOf(line []byte) (edges string, cut bool) {
	rest, cut := bytes.CutPrefix(line, []byte(subprocess.Cut+"\n"))
	if !cut {
		return "", false
	}

	return string(rest), true
}

// ownFields returns the part of a long line's edges in which a run names the line's writer. Stray output without a newline
// is ended by the next line of any turn, so the end counts only up to where such a line may begin.
func ownFields(edges string) string {
	if !strings.HasPrefix(edges, "{") {
		return ""
	}
	head, tail, _ := strings.Cut(edges, "\n")
	tail, _, _ = strings.Cut(tail, "{")

	return head + "\n" + tail
}
