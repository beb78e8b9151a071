package program

import (
	"bytes"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// Is makes it an ErrTooLong if the agent said so, or its answer could not be read.
func (e *FailedError) Is(target error) bool { return e.tooLong && target == runner.ErrTooLong }

// Is makes it an ErrTooLong if the fault is one of size.
func (e *ProtocolError) Is(target error) bool {
	return target == runner.ErrTooLong && (e.What == lineTooLong || e.What == turnTooLong)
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
