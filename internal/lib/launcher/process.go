// Package launcher runs real nodes, and the servers beside them, for tests and benchmarks. It builds the program, finds
// free ports, starts a process, collects its log, waits until it is ready and stops it.
//
// Only Run needs a test; everything else returns errors, so that the programs in test/bench can use it too. The package
// imports nothing of the product: flags, and what "ready" means, are the caller's.
package launcher

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// Process is a program that was started. Its methods may be called from any goroutine.
//
// It counts as ended once the program has exited and all of its output is in Log. A child that inherited the output
// delays that until it exits too, or until Cmd.WaitDelay has passed. Read Cmd.ProcessState only after the end.
type Process struct {
	Cmd *exec.Cmd
	Log *Log

	done chan struct{} // closed at the end
	err  error         // of Cmd.Wait; set before done is closed
}

// Start starts cmd. Its stdout and stderr go into the log, unless cmd sends them elsewhere. The caller must end the
// process; the goroutine that waits for it ends with it.
func Start(cmd *exec.Cmd) (*Process, error) {
	p := &Process{Cmd: cmd, Log: NewLog(), done: make(chan struct{})}
	output := &lineWriter{log: p.Log}
	if cmd.Stdout == nil {
		cmd.Stdout = output
	}
	if cmd.Stderr == nil {
		cmd.Stderr = output
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		defer close(p.done)
		p.err = cmd.Wait()
		output.flush()
	}()
	return p, nil
}

// WholeLog makes Run show every line.
const WholeLog = math.MaxInt

// Run is Start in a test. The process is killed when the test ends, and a failed test shows the last lines of its log.
func Run(tb testing.TB, cmd *exec.Cmd, lines int) *Process {
	tb.Helper()
	p, err := Start(cmd)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		p.KillUnwitnessed()
		if tb.Failed() {
			tb.Logf("log of %v:\n%s", cmd.Args, p.Log.tail(lines))
		}
	})
	return p
}

// Output runs cmd to its end and returns its stdout. The error has the command line and its stderr.
func Output(cmd *exec.Cmd) (string, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return string(out), fmt.Errorf("%v: %w: %s", cmd, err, &stderr)
	}
	return string(out), nil
}

// Done is closed when the process has ended.
func (p *Process) Done() <-chan struct{} { return p.done }

// Ended reports whether the process has ended.
func (p *Process) Ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Err waits for the end. It returns nil after exit code 0, and otherwise an error with the last lines of the log.
func (p *Process) Err() error {
	<-p.done
	if p.err != nil {
		return fmt.Errorf("%s ended: %w\n%s", p.Cmd.Path, p.err, p.Log.tail(60))
	}
	return nil
}

// ExitCode waits for the end, and returns the exit code, or -1 if a signal ended the process.
func (p *Process) ExitCode() int {
	<-p.done
	return p.Cmd.ProcessState.ExitCode()
}

// Signal sends a signal to the process, but not to its children.
func (p *Process) Signal(s syscall.Signal) error { return p.Cmd.Process.Signal(s) }

// Kill ends the process without warning, and waits for the end.
func (p *Process) Kill() {
	_ = p.Signal(syscall.SIGKILL) // it may have ended
	<-p.done
}

// KillUnwitnessed is Kill for a node and its witness, as when their machine is lost: no other node hears of it.
func (p *Process) KillUnwitnessed() {
	p.KillWitness()
	p.Kill()
}

// KillWitness ends the witness of a node, if it has one.
func (p *Process) KillWitness() {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", p.Cmd.Process.Pid))
	for _, list := range lists {
		children, _ := os.ReadFile(list) // threads and processes may end meanwhile
		for child := range strings.FieldsSeq(string(children)) {
			command, _ := os.ReadFile("/proc/" + child + "/cmdline")
			ours := !p.Ended() // afterwards the number may be another process's
			if pid, err := strconv.Atoi(child); err == nil && ours && bytes.HasPrefix(command, []byte("tenure-witness\x00")) {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
	}
}

// KillGroup is Kill for a process that was started with Setpgid, and for its children in that group.
func (p *Process) KillGroup() {
	if !p.Ended() { // afterwards the number may be another group's
		_ = syscall.Kill(-p.Cmd.Process.Pid, syscall.SIGKILL)
	}
	p.Kill()
}

// Wait waits for the end. After the limit it kills the process and returns an error.
func (p *Process) Wait(limit time.Duration) error {
	select {
	case <-p.done:
		return nil
	case <-time.After(limit):
		p.Kill()
		return fmt.Errorf("%v did not end within %v and was killed", p.Cmd, limit)
	}
}

// Stop sends a signal and then calls Wait. It does not check the exit code.
func (p *Process) Stop(s syscall.Signal, limit time.Duration) error {
	_ = p.Signal(s) // it may have ended
	return p.Wait(limit)
}

// Ready polls until ready reports true. It gives up early when the process ends.
func (p *Process) Ready(ctx context.Context, limit, pause time.Duration, ready func() bool) error {
	err := poll.For(ctx, limit, pause, func() error {
		if p.Ended() || ready() {
			return nil
		}
		return fmt.Errorf("%v is not ready", p.Cmd)
	})
	if p.Ended() {
		return errors.Join(fmt.Errorf("%v ended before it was ready", p.Cmd), p.Err())
	}
	return err
}

// AwaitLine passes each line of the log, from index from on, to wanted, and returns the first that it accepts. It does
// not poll, so the caller can act at the moment of the line. It gives up early when the process ends.
func (p *Process) AwaitLine(from int, limit time.Duration, wanted func(line string) bool) (string, error) {
	for over := time.After(limit); ; {
		ended := p.Ended() // before the log is read, so that its last lines are not missed
		fresh, news := p.Log.From(from)
		for _, line := range fresh {
			if wanted(line) {
				return line, nil
			}
		}
		if ended {
			return "", fmt.Errorf("the process ended (%v) without such a line", p.Cmd.ProcessState)
		}
		from += len(fresh)
		select {
		case <-news:
		case <-p.done:
		case <-over:
			return "", fmt.Errorf("no such line within %v", limit)
		}
	}
}
