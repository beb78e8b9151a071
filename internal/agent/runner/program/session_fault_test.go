package program_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/acp/acptest"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestACPTriesANewSessionOnlyIfNothingWasDone(t *testing.T) {
	t.Parallel()
	const stuckAttempt = 21
	var log strings.Builder
	var worker turn.Worker
	seats := t.TempDir()
	m := &session.Manager{Blobs: newSessionSeat(t).blobs, Node: "a", Seats: seats, Log: slog.New(slog.NewTextHandler(&log, nil))}
	worker.KeepSessions(program.Sessions{Manager: m, Terms: func(string) (int64, bool) { return 1 << 20, true }})
	agent, req := acpAgent(t)
	agent.Folder = subprocess.Folder{Path: filepath.Join(seats, req.Seat)}
	calls := &witness{t: t, answer: func(context.Context, string, json.RawMessage) (json.RawMessage, error) {
		return json.RawMessage(`1`), nil
	}}
	for i, c := range []struct {
		steps    []string
		attempt  int
		restarts bool
	}{
		{[]string{"exit"}, 3, false},      // there is no session to blame
		{[]string{"say Done."}, 1, false}, // begins the session
		{[]string{"exit"}, 2, false},
		{[]string{"exit"}, 3, true},
		{nil, 3, true},
		{[]string{`fail {"code":-32603,"message":"Internal error"}`}, 3, true},
		{[]string{`fail {"code":400,"message":"No"}`}, 1, true},
		{[]string{`fail {"code":-32603,"message":"Prompt is too long"}`}, 1, true},
		{[]string{`fail {"code":503,"message":"Later"}`}, 9, false},
		{[]string{`fail {"code":-32000,"message":"No"}`}, 9, false},
		{[]string{`fail {"code":429,"message":"Slow down"}`}, 20, false},
		{[]string{"say Dear", "exit"}, 20, false},
		{[]string{"call recall {}", "exit"}, 20, false},
		{[]string{"say Done."}, stuckAttempt, true},
	} {
		if c.attempt == stuckAttempt {
			agent.LoadWithin(-1) // the time has passed before it can answer
		}
		log.Reset()
		req.Attempt, req.Events[0].ID, req.Events[0].Data = c.attempt, strconv.Itoa(i), json.RawMessage(acptest.Script(c.steps...))
		_, err := worker.Around[0](t.Context(), &turn.Turn{Request: req}, func(ctx context.Context) (runner.Reply, error) { return agent.Run(ctx, req, calls) })
		if strings.Contains(log.String(), "session_dropped") != c.restarts {
			t.Errorf("%+v: it ended with %v, and logged %q", c, err, log.String())
		}
	}
}
