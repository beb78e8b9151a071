package program_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/turn"
)

// keepsNotes adds a letter to a file in its working folder, and answers with all of them. It fails unless it finds
// its interpreter by the name under which that was started, as Python has to.
const keepsNotes = `#!/bin/sh
first=$(tr '\0' '\n' </proc/$$/cmdline | head -n 1); test -e "${first:-/}" || exit 1
turn=$(head -n "$1"); printf x >>notes
case $turn in *fails*) exit 1 ;; esac
shift; "$@" </dev/null >/dev/null
echo '{"type":"done","reply":"='$(cat notes)'="}'`

func TestTheFolderFollowsAConversation(t *testing.T) {
	for _, kind := range []string{"exec", "cli"} {
		s := newSessionSeat(t)
		t.Chdir(t.TempDir())
		if err := os.WriteFile("agent.sh", []byte(keepsNotes), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink("/bin/sh", "sh"); err != nil {
			t.Fatal(err)
		}
		nodes := map[string]string{"a": t.TempDir(), "b": t.TempDir()}

		for i, c := range []struct{ node, conversation, mailType, want string }{
			{"a", "ann", "", "=x="}, {"a", "bob", "", "=x="}, {"a", "ann", "fails", ""}, {"a", "ann", "", "=xx="},
			{"b", "ann", "", "=xxx="}, {"b", "", "", "=x="}, {"b", "", "", "=x="},
			{"b", "ann", events.ReflectionDue, "=x="}, {"b", "bob", events.ReflectionDue, "=x="},
		} {
			agent := s.agent
			agent.Sessions = true
			agent.Folder.Path = filepath.Join(nodes[c.node], "dev")
			agent.Kind = program.OtherCLI(append([]string{"./agent.sh", "99"}, agent.Program...), nil, "")
			var r runner.Runner = agent
			if kind == "exec" {
				agent.Program = []string{"./sh", "agent.sh", "1", "true"}
				r = agent.Exec
			}

			var w turn.Worker
			m := &session.Manager{Blobs: s.blobs, Node: c.node, Seats: nodes[c.node], Log: slog.New(slog.DiscardHandler)}
			w.KeepSessions(program.Sessions{Manager: m, Terms: func(string) (int64, bool) { return 1 << 20, true }})

			id := fmt.Sprint(i)
			req := runner.Request{Seat: "dev", Epoch: 2, WorkKey: id, Tools: twoTools(), Events: []runner.TriggerEvent{{ID: id, Type: c.mailType, Conversation: c.conversation}}}
			reply, err := w.Around[0](t.Context(), &turn.Turn{Request: req}, func(ctx context.Context) (runner.Reply, error) {
				return r.Run(ctx, req, &witness{t: t})
			})
			if !strings.Contains(string(reply.JSON), c.want) || (err != nil) != (c.want == "") {
				t.Errorf("%s, turn %d: got %s (%v), want %s", kind, i, reply.JSON, err, c.want)
			}
		}
	}
}
