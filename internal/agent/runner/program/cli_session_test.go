package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/turn"
)

// likeClaude adds a letter to its session, and answers with all of it. Its first argument is the command that lists the
// tools. The turn's mail can make it fail, or not find its session.
const likeClaude = `work=$(cat); lists=$1; shift; file=$CLAUDE_CONFIG_DIR/projects/log; mkdir -p "${file%/*}"
case "$* $work" in
*--resume*unloadable*) echo 'No conversation found with session ID' >&2; exit 1 ;;
*--resume*silent*) exit 1 ;;
*--resume*hangs*) exec tail -f /dev/null ;;
*--resume*empty*) exit 0 ;;
*--resume*killed*) kill -9 $$ ;;
*--resume*outage*) echo 'API Error: 529' >&2; exit 1 ;;
*--resume*busy*) echo '{"type":"assistant","message":{"content":[{"type":"tool_use","name":"Bash"}]}}'; exit 1 ;;
*--resume*) ;;
*afresh*) printf N >"$file" ;;
*) : >"$file" ;;
esac
printf x >>"$file"
case $work in *fails*) exit 1 ;; esac
$lists </dev/null >/dev/null
echo '{"type":"result","subtype":"success","session_id":"61b03954-0065-437d-9322-63890587ecb5","result":"'$(cat "$file")'"}'`

type sessionSeat struct {
	t        *testing.T
	worker   turn.Worker
	agent    program.CLI
	blobs    *blob.Store
	retained bool
}

func newSessionSeat(t *testing.T) *sessionSeat {
	store, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: time.Minute})
	l, unheard := net.Listen("tcp", "127.0.0.1:0")
	if err := errors.Join(err, unheard, broker.CreateStreams(t.Context(), store, level.Three)); err != nil {
		t.Fatal(err)
	}
	g, served := gateway.New(l), make(chan error, 1)
	go func() { served <- g.Serve(t.Context()) }()
	t.Cleanup(func() { <-served })
	s, seats := &sessionSeat{t: t, blobs: &blob.Store{Broker: store}, retained: true}, t.TempDir()
	e, _ := execOf(t, "agent-cli", "{url}", "{token}", "list")
	kind := program.CLIKinds["claude-code"].ForSeat(nil)
	kind.Program = slices.Concat([]string{"sh", "-c", likeClaude, "sh", strings.Join(e.Program, " ")}, kind.Program)
	s.agent = program.CLI{Exec: e, Kind: kind, Task: "Help.", Gateway: g}
	s.agent.Folder = subprocess.Folder{Path: filepath.Join(seats, "dev")}
	s.agent.Env = func(context.Context) (program.Env, error) {
		return program.Env{Vars: []string{"CLAUDE_CONFIG_DIR=" + filepath.Join(seats, "usual")}}, nil
	}
	m := &session.Manager{Blobs: s.blobs, Node: "a", Seats: seats, Log: slog.New(slog.DiscardHandler)}
	s.worker.KeepSessions(program.Sessions{Manager: m, Terms: func(string) (int64, bool) { return 1 << 20, s.retained }})
	return s
}

func twoTools() []tool.Tool {
	none := func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil }
	return []tool.Tool{tool.New("a", "A.", false, none), tool.New("b", "B.", false, none)}
}

// run returns the agent's answer. A turn whose mail is called "suspends" does so.
func (s *sessionSeat) run(id, conversation string, change func(*turn.Turn)) (string, error) {
	t := &turn.Turn{Request: runner.Request{
		Seat: "dev", Epoch: 2, WorkKey: "key", Events: []runner.TriggerEvent{{ID: id, Conversation: conversation}},
		Tools: twoTools(),
	}}
	if change != nil {
		change(t)
	}
	var said struct{ Text string }
	_, err := s.worker.Around[0](s.t.Context(), t, func(ctx context.Context) (runner.Reply, error) {
		reply, err := s.agent.Run(ctx, t.Request, &witness{t: s.t})
		if json.Unmarshal(reply.JSON, &said); id == "suspends" {
			reply.JSON = job.Reply("job-1")
		}
		return reply, err
	})
	return said.Text, err
}

func (s *sessionSeat) answers(id, conversation, want string, change func(*turn.Turn)) {
	s.t.Helper()
	if got, err := s.run(id, conversation, change); got != want || (err != nil) != (want == "") {
		s.t.Fatalf("mail %s: got %q (%v), want %q", id, got, err, want)
	}
}

func TestCLIContinuesItsSession(t *testing.T) {
	t.Parallel()
	s := newSessionSeat(t)
	s.answers("1", "c", "x", nil)
	s.answers("fails", "c", "", nil)
	s.answers("unloadable, and fails", "c", "", nil) // so the session is not at fault
	s.answers("2", "c", "x", func(t *turn.Turn) { t.Events[0].Type = events.ReflectionDue })
	s.answers("2", "c", "x", func(t *turn.Turn) { t.Baggage.Scope = "sender:bob" })
	s.answers("2", "c", "xx", nil)
	s.answers("unloadable", "c", "Nx", nil)
	s.answers("3", "c", "Nxx", nil)

	if _, err := s.run("4", "c", func(t *turn.Turn) { t.Epoch-- }); !errors.Is(err, runner.ErrFenced) {
		t.Errorf("a former holder gets %v", err)
	}
	s.blobs.Gate = func(context.Context, func() error) error { return os.ErrClosed }
	_, err := s.run("4", "c", nil)
	if wait, is := errors.AsType[*runner.WaitError](err); !is || !wait.Harmless {
		t.Errorf("without the broker, the turn ends with %v", err)
	}
}

func TestASessionThatKeepsFailingIsGivenUp(t *testing.T) {
	t.Parallel()
	attempt := func(n int) func(*turn.Turn) { return func(t *turn.Turn) { t.Attempt = n } }
	s := newSessionSeat(t)
	s.answers("1", "c", "x", nil)
	for failure, from := range map[string]int{"silent": 3, "empty": 3, "killed": 3, "outage": 10} {
		s.answers(failure, "c", "", attempt(from-1))
		s.answers(failure, "c", "Nx", attempt(from))
	}
	s.answers("busy", "c", "", attempt(20)) // what it did would be done twice
	s.answers("fails", "c", "", attempt(20))
	s.answers("2", "c", "Nxx", nil)
	s.agent.LoadWithin(time.Millisecond)
	s.answers("3", "c", "Nxxx", attempt(2))
	s.answers("hangs", "c", "Nx", attempt(3))
}

func TestSessionIsKeptOnlyForWorkThatPauses(t *testing.T) {
	t.Parallel()
	for conversation, retained := range map[string]bool{"": true, "c": false} {
		s := newSessionSeat(t)
		s.retained = retained
		s.answers("1", conversation, "x", nil)
		info, err := s.blobs.Broker.Stream(events.StreamBlobs).Info(t.Context())
		if left, _ := filepath.Glob(s.agent.Folder.Path + "/sessions/*"); err != nil || info.Messages > 0 || len(left) > 0 {
			t.Errorf("conversation %q: %d messages (%v) and the folders %v are left", conversation, info.Messages, err, left)
		}
		s.answers("suspends", conversation, "x", nil)
		for range 2 { // the first completion is lost
			s.answers("resumes", conversation, "xx", func(t *turn.Turn) {
				t.Resume = &runner.Resume{Events: []runner.TriggerEvent{{ID: "suspends", Conversation: conversation}}}
			})
		}
	}
}
