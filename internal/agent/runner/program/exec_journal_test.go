package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/journal"
)

// waitingCalls answers calls from a journal. Any other call has to wait.
type waitingCalls struct {
	runnertest.Calls
	journal *journal.Journal
	made    []string
	waits   bool
}

func (c *waitingCalls) Call(_ context.Context, id, name string, args json.RawMessage) (json.RawMessage, error) {
	c.made = append(c.made, id)
	if s, found := c.journal.Replay(tool.SameCall(name, args)); found {
		return s.Output, nil
	}
	c.waits = true

	return nil, errors.New("approval required")
}

func (c *waitingCalls) AwaitsJob() bool { return c.waits }

func TestABranchThatHasOvertakenWaitsForTheOthers(t *testing.T) {
	const branches = `read -r turn
		echo '{"type":"call","id":"new","tool":"pay","args":{"eur":2}}'
		echo '{"type":"call","id":"old","tool":"pay","args":{"eur":1}}'
		read -r first; read -r second
		case $second in *fenced*) ;; *) echo '{"type":"failed","why":"it has got a result"}' ;; esac`

	before := journal.New(nil, nil)
	before.Suspend(tool.SameCall("pay", []byte(`{"eur":1}`)), events.TurnStep{})
	kept := before.Keep()
	kept.Return(events.CallMade, []byte(`{}`), "")

	req := runnertest.Request()
	req.Tools = []tool.Tool{{Name: "pay"}}
	req.Journal = journal.New(journal.Recorded{}, nil)
	req.Journal.Inherit(kept)
	calls := &waitingCalls{journal: req.Journal}

	reply, err := keptRunner(t, branches).Run(t.Context(), req, calls)
	if err != nil || reply.JSON != nil || !slices.Equal(calls.made, []string{"old", "new"}) {
		t.Errorf("the program has made %q, and ended with %s, %v", calls.made, reply.JSON, err)
	}
}

// sparedCall stops its turn, and returns once the program has closed its end of a pipe.
type sparedCall struct {
	runnertest.Calls
	stop context.CancelCauseFunc
	pipe string
}

func (c sparedCall) Call(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
	pipe, err := os.Open(c.pipe)
	if err != nil {
		return nil, err
	}
	defer pipe.Close()

	c.stop(runner.ErrStoppedByPerson)
	if err := pipe.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		return nil, err
	}
	if _, err := io.ReadAll(pipe); err != nil {
		panic("the program has outlived its stop: " + err.Error())
	}

	return nil, nil
}

func TestAStoppedProgramEndsWhileItsCallGoesOn(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancelCause(t.Context())
	defer stop(nil)
	k := keptRunner(t, `read -r turn; echo '{"type":"call","id":"1","tool":"pay"}'; exec sleep 600 3>`+pipe)
	if _, err := k.Run(ctx, runnertest.Request(), sparedCall{stop: stop, pipe: pipe}); !errors.Is(err, runner.ErrStoppedByPerson) {
		t.Errorf("the run has ended with %v", err)
	}
}

func TestAStoppedCodingAgentEndsWhileItsCallGoesOn(t *testing.T) {
	for _, kind := range []string{"acp", "cli"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			pipe := filepath.Join(t.TempDir(), "pipe")
			if err := syscall.Mkfifo(pipe, 0o600); err != nil {
				t.Fatal(err)
			}

			holdsPipe := []string{"sh", "-c", `exec "$@" 3<>` + pipe, "sh"}
			acp, req := acpAgent(t, "call recall {}")
			acp.Program = slices.Concat(holdsPipe, acp.Program)
			var agent runner.Runner = acp
			if kind == "cli" {
				e, _ := execOf(t, "agent-cli", "{url}", "{token}", "answer")
				e.Folder = acp.Folder
				agent = program.CLI{Exec: e, Kind: program.OtherCLI(slices.Concat(holdsPipe, e.Program), nil, ""), Gateway: acp.Gateway}
			}

			ctx, stop := context.WithCancelCause(t.Context())
			defer stop(nil)
			if _, err := agent.Run(ctx, req, sparedCall{stop: stop, pipe: pipe}); !errors.Is(err, runner.ErrStoppedByPerson) {
				t.Errorf("the run has ended with %v", err)
			}
		})
	}
}
