package integration

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// Input is the line that a program reads.
type Input struct {
	Kind     string   `json:"kind"`
	Revision uint64   `json:"revision"`
	Epoch    uint64   `json:"epoch"` // of the pass's lease: a fencing token
	Seats    []string `json:"seats"`
}

const maxOutput = 64 << 10

var errTooLong = fmt.Errorf("printed more than %d KiB; report fewer findings", maxOutput>>10)

// RunProgram runs an integration's program, and returns once it and all that it started have ended.
func RunProgram(ctx context.Context, p subprocess.Program, in Input) ([]events.PassFinding, error) {
	p.MaxLine = maxOutput
	c, err := p.Start()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.Command[0], err)
	}
	out, err := exchange(ctx, c, in)
	err = errors.Join(err, c.End(context.WithoutCancel(ctx), subprocess.Farewell{Polite: err == nil, Soon: true}))
	var findings []events.PassFinding
	switch exit := c.Exit(); {
	case err != nil:
	case exit.Signal != 0:
		err = fmt.Errorf("signal: %v", exit.Signal)
	case !exit.Good():
		err = fmt.Errorf("exit status %d", exit.Code)
	default:
		findings, err = ParseOutput(out)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w%s", p.Command[0], err, strings.Join(append([]string{""}, c.LastWords()...), "\n"))
	}
	return findings, nil
}

// exchange writes the input, and reads the output until the program has exited.
func exchange(ctx context.Context, c *subprocess.Child, in Input) (out []byte, err error) {
	input, err := json.Marshal(in)
	if err = errors.Join(err, c.AwaitStart(ctx)); err != nil {
		return nil, err
	}
	c.Write(ctx, append(input, '\n'))
	c.Hush()
	for lines, gone := c.Lines, c.Gone; lines != nil || gone != nil; {
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-gone:
			gone = nil
		case line, more := <-lines:
			if more && len(out)+len(line) > maxOutput || !more && c.TooLong() {
				return nil, errTooLong
			}
			if out = append(append(out, line...), '\n'); !more {
				lines = nil
			}
		}
	}
	return out, nil
}

// ParseOutput reads a program's output. The key findings must be there, so that
// an unrelated object, such as an API's error, does not pass for "ready".
func ParseOutput(out []byte) (findings []events.PassFinding, err error) {
	var report struct{ Findings json.RawMessage }
	if json.Unmarshal(bytes.TrimPrefix(out, []byte("\ufeff")), &report) != nil || json.Unmarshal(report.Findings, &findings) != nil {
		return nil, fmt.Errorf(`the output is not {"findings": [{"seat", "problem", "fix"}]}; print anything else to stderr`+"\nstdout: %.200q", bytes.TrimSpace(out))
	}
	if i := slices.IndexFunc(findings, func(f events.PassFinding) bool { return f.Problem == "" }); i >= 0 {
		return nil, fmt.Errorf(`findings[%d] has no "problem"`, i)
	}
	return findings, nil
}
