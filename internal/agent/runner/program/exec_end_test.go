package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// A fence that closes in the middle of a run ends it at the next call: the
// program reads so, its stdin closes, it gets SIGTERM, in that order (F2).
func TestExecFencedMidRun(t *testing.T) {
	e, log := execOf(t, "fenced")
	w := &witness{t: t, answer: func(_ context.Context, tool string, _ json.RawMessage) (json.RawMessage, error) {
		if tool == "more" {
			return nil, fmt.Errorf("epoch 7 is over: %w", runner.ErrFenced)
		}
		return json.RawMessage("null"), nil
	}}
	reply, err := e.Run(t.Context(), runnertest.Request(), w)
	if !errors.Is(err, runner.ErrFenced) || errors.Is(err, subprocess.ErrAlive) || reply.JSON != nil {
		t.Fatalf("got %s, %v", reply.JSON, err)
	}
	inOrder(t, log.String(), `saw {\"type\":\"fenced\"}`, "saw the end of stdin", "saw SIGTERM")
}

// A run whose context ends is ended the same way at any point, and returns the
// reason.
func TestExecCancelled(t *testing.T) {
	e, log := execOf(t, "fenced")
	ctx, cancel := context.WithCancelCause(t.Context())
	w := &witness{t: t, answer: func(ctx context.Context, tool string, _ json.RawMessage) (json.RawMessage, error) {
		if tool == "more" {
			cancel(fmt.Errorf("the lease ran out: %w", runner.ErrFenced))
			return nil, ctx.Err()
		}
		return json.RawMessage("null"), nil
	}}
	_, err := e.Run(ctx, runnertest.Request(), w)
	if !errors.Is(err, runner.ErrFenced) || !strings.Contains(err.Error(), "the lease ran out") {
		t.Fatalf("got %v", err)
	}
	inOrder(t, log.String(), `saw {\"type\":\"fenced\"}`, "saw the end of stdin", "saw SIGTERM")
}

// A run that is cancelled before it began starts nothing that stays.
func TestExecCancelledBeforeItBegan(t *testing.T) {
	e, _ := execOf(t, "done")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := e.Run(ctx, runnertest.Request(), &witness{t: t}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

// A program that ignores both the end of its stdin and SIGTERM is killed.
func TestExecKillsWhatIgnoresSIGTERM(t *testing.T) {
	e, log := execOf(t, "family", "scrubbed", "stubborn")
	ctx, cancel := context.WithCancelCause(t.Context())
	w := &witness{t: t, answer: func(context.Context, string, json.RawMessage) (json.RawMessage, error) {
		cancel(runner.ErrFenced)
		return nil, runner.ErrFenced
	}}
	_, err := e.Run(ctx, runnertest.Request(), w)
	if !errors.Is(err, runner.ErrFenced) || errors.Is(err, subprocess.ErrAlive) {
		t.Fatalf("got %v", err)
	}
	w.allGone(4, 0)
	if !strings.Contains(log.String(), "no thanks") {
		t.Error("the program was killed without a SIGTERM first")
	}
}

// When Run returns, everything the program started is gone, however it had got
// away: same group, own session, an empty environment, its parent dead (H7).
func TestExecLeavesNoFamilyBehind(t *testing.T) {
	for _, away := range []string{"plain", "marked", "scrubbed"} {
		t.Run(away, func(t *testing.T) {
			t.Parallel()
			e, _ := execOf(t, "family", away, "done")
			w := &witness{t: t}
			reply, err := e.Run(t.Context(), runnertest.Request(), w)
			if err != nil || string(reply.JSON) != `"all born"` {
				t.Fatalf("got %s, %v", reply.JSON, err)
			}
			w.allGone(4, 0)
		})
	}
}

// A child that keeps the program's stdout open does not hold up the turn.
func TestExecDoesNotWaitForAnHeirOfStdout(t *testing.T) {
	e, _ := execOf(t, "heir")
	reply, err := e.Run(t.Context(), runnertest.Request(), &witness{t: t})
	if err != nil || string(reply.JSON) != `"left one behind"` {
		t.Errorf("got %s, %v", reply.JSON, err)
	}
}

// A panic in a call unwinds through Run, and the children are ended first (B1).
func TestExecPanicLeavesNoFamilyBehind(t *testing.T) {
	e, _ := execOf(t, "family", "scrubbed", "pause")
	w := &witness{t: t, answer: func(context.Context, string, json.RawMessage) (json.RawMessage, error) {
		panic("a defect of ours")
	}}
	func() {
		defer func() {
			if r := recover(); r != "a defect of ours" {
				t.Errorf("recovered %v", r)
			}
		}()
		_, err := e.Run(t.Context(), runnertest.Request(), w)
		t.Errorf("Run returned %v", err)
	}()
	w.allGone(4, 0)
}

// A killed keeper takes the program along by the parent-death signal, and the
// run ends what detached by its mark.
func TestExecEndsTheFamilyOfAKilledKeeper(t *testing.T) {
	e, _ := execOf(t, "family", "marked", "pause")
	w := &witness{t: t}
	w.answer = func(context.Context, string, json.RawMessage) (json.RawMessage, error) {
		return json.RawMessage("null"), unix.Kill(w.pids[3], unix.SIGKILL)
	}
	var exit *program.ExitError
	_, err := e.Run(t.Context(), runnertest.Request(), w)
	if !errors.As(err, &exit) || !exit.Lost || errors.Is(err, subprocess.ErrAlive) {
		t.Errorf("got %v, want a lost program and nothing left", err)
	}
	w.allGone(4, 0)
}
