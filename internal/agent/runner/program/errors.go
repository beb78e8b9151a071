package program

import (
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// Trace is what is known of a program whose run went wrong.
type Trace struct {
	Program string   // as configured
	Stderr  []string // its last lines, shortened; those of stdout too, if they are its answer

	shared   bool // it runs other turns too, and goes on
	remote   bool // it is a service
	isolated bool
	// modelAdvice is nil unless it asks its model through the node. It is a function, so that no error holds a secret.
	modelAdvice func(output []string) string
}

// advice says what to do if the program seems to have failed for its model's protocol, or for its isolation. said is what it
// wrote beside stderr.
func (t Trace) advice(said ...string) string {
	said = append(said, t.Stderr...)
	if t.modelAdvice != nil {
		if advice := t.modelAdvice(said); advice != "" {
			return "; " + advice
		}
	}
	if advice := subprocess.Advice(said...); t.isolated && advice != "" {
		return "; " + advice
	}
	return ""
}

func (t Trace) String() string {
	if t.remote {
		return "; the service's own log may say more"
	}
	if t.shared {
		return "; `tenure seat logs` has its stderr, which its turns share"
	}
	return shorten.LastWords(t.Stderr)
}

// FailedError: the program answered `failed`.
type FailedError struct {
	Why string
	Trace

	tooLong bool // see Line.TooLong
}

func (e *FailedError) Error() string {
	return fmt.Sprintf("%s failed: %s%s%s", e.Program, e.Why, e.advice(e.Why), e.Trace)
}

// ExitError: the program ended by itself without a good answer. Code 0 means
// that it left without `done` or `failed`.
type ExitError struct {
	subprocess.ExitStatus
	Trace
}

func (e *ExitError) Error() string {
	what := e.what()
	if e.Memory > 0 && e.Perhaps {
		what += fmt.Sprintf("; its role allows each of its processes %d MB of memory, which may have been too little", e.Memory/1e6)
	}
	return what + e.advice() + e.String()
}

func (e *ExitError) what() string {
	switch {
	case e.Memory > 0 && !e.Perhaps:
		return fmt.Sprintf("%s needed more memory than the %d MB that its role allows, and was ended; "+
			"raise limits.memory in the company file if it needs more", e.Program, e.Memory/1e6)
	case e.Lost:
		return fmt.Sprintf("%s was cut off: its keeper process was killed and took it along; "+
			"look for the kernel's out-of-memory messages", e.Program)
	case e.Signal != 0:
		return fmt.Sprintf("%s was ended by signal %d (%v), which the node did not send; "+
			"look for a crash, the kernel's out-of-memory messages, or a pause of the node that outlasted the seat's lease", e.Program, e.Signal, e.Signal)
	case e.Code == 0:
		return fmt.Sprintf("%s exited with 0 but never wrote a done or failed line; "+
			"let it print one as its last line and flush its output", e.Program)
	default:
		return fmt.Sprintf("%s exited with %d; run it by hand with a turn line on its stdin", e.Program, e.Code)
	}
}

// TimeoutError: the program took longer than its timeout and was ended.
type TimeoutError struct {
	After  time.Duration
	Silent bool // it wrote no line, and its stdin was open: it may have waited for the end of that
	Trace
}

func (e *TimeoutError) Error() string {
	if e.remote {
		return fmt.Sprintf("%s gave no answer within %v, so its connection was closed; raise the role's runner timeout if it needs longer%s", e.Program, e.After, e.Trace)
	}

	also := ""
	if e.Silent {
		also = "; if it reads its stdin to the end, have it read one line: stdin stays open"
	}
	return fmt.Sprintf("%s gave no answer within %v and was ended; raise the role's runner timeout if it needs longer%s%s",
		e.Program, e.After, also, e.Trace)
}

// ProtocolError: the program broke the protocol and was ended.
type ProtocolError struct {
	Line    int    // number of the offending line, from 1; 0 if the fault is not in a line
	What    string // what is wrong with it
	Excerpt string // its beginning
	Trace
}

func (e *ProtocolError) Error() string {
	where := ""
	if e.Line > 0 {
		where = fmt.Sprintf(" on line %d (%q)", e.Line, e.Excerpt)
	}

	rule := "its stdout carries one JSON object a line, everything else belongs on stderr"
	if e.remote {
		rule = "each text message carries one line of the exec protocol"
	}

	return fmt.Sprintf("%s broke the protocol%s: %s; %s%s", e.Program, where, e.What, rule, e.Trace)
}

// StartError: the program could not be started.
type StartError struct {
	Program string
	Err     error
}

func (e *StartError) Error() string {
	return fmt.Sprintf("%s could not be started: %v", e.Program, e.Err)
}

// Is makes it an ErrNotStarted.
func (e *StartError) Is(target error) bool { return target == runner.ErrNotStarted }

func (e *StartError) Unwrap() error { return e.Err }

// Is makes it a runner.ErrTimedOut.
func (e *TimeoutError) Is(target error) bool { return target == runner.ErrTimedOut }
