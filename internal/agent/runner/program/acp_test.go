package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/acp/acptest"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

func init() {
	behaviours["acp"] = func(_ player, args []string) {
		if slices.Contains(args, "family") {
			os.WriteFile(args[1], fmt.Appendf(nil, "[%d,%d]", os.Getpid(), spawn("heir", "pause")), 0o600)
		}
		(&acptest.Agent{Deaf: slices.Contains(args, "deaf")}).Serve(context.Background(), os.Stdin, os.Stdout)
	}
}

// acpAgent returns a scripted agent, and a turn that has it do the steps.
func acpAgent(t *testing.T, steps ...string) (program.ACP, runner.Request) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	g := gateway.New(l)
	var serving sync.WaitGroup
	serving.Go(func() { g.Serve(t.Context()) })
	t.Cleanup(serving.Wait)
	e, _ := execOf(t, "acp")
	e.Folder, e.Timeout = subprocess.Folder{Path: t.TempDir()}, 5*time.Minute
	e.Env = func(context.Context) (program.Env, error) {
		return program.Env{Hide: strings.NewReplacer("hunter2", "[secret]").Replace}, nil
	}
	req := runnertest.Request()
	req.Events[0].Data = json.RawMessage(acptest.Script(steps...))
	req.Tools = []tool.Tool{tool.New("recall", "Searches.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil }), tool.Ask(nil)}

	return program.ACP{Exec: e, Task: "Find the boat.", Permit: []string{"execute"}, Gateway: g}, req
}

const askToExecute = `ask {"toolCallId":"1","title":"ls","kind":"execute"}`

func TestACP(t *testing.T) {
	t.Parallel()
	const limited = `fail {"code":429,"message":"Slow down"}`
	for name, c := range map[string]struct {
		steps           []string
		reply, fails    string
		calls, previews string
	}{
		"an answer":          {[]string{"say Wait.", askToExecute, "call recall {}", "tell"}, `{"text":"yes \"noted\""}`, "", "recall", `[{text Wait.} {step execute} {reset } {text yes "noted"}]`},
		"submit ends it":     {[]string{`call submit {"reply":[1]}`, askToExecute, "call recall {}", "say Bye."}, `[1]`, "", "", "[]"},
		"so does a question": {[]string{`call ask {"to":"cto","question":"Whose?"}`, "call recall {}"}, `"noted"`, "", "ask", "[]"},
		"a secret in pieces": {[]string{"say hun", "say ter2"}, `{"text":"[secret]"}`, "", "", ""},
		"a long message":     {[]string{"say " + strings.Repeat("x", 70<<10)}, `{"text":"A part of this answer is missing`, "", "", ""},
		"no answer":          {nil, "", "ended without an answer", "", ""},
		"a denial is named":  {[]string{`ask {"toolCallId":"1","kind":"edit"}`}, "", "denied permission to use edit", "", "[]"},
		"half an answer":     {[]string{"say Dear", "exit"}, "", "before it had answered", "", ""},
		"a rate limit":       {[]string{limited}, "", "RateLimitError", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			agent, req := acpAgent(t, c.steps...)
			var calls []string
			var previews []preview.Event
			ctx := preview.With(t.Context(), preview.NewWriter(func(e preview.Event) { previews = append(previews, e) }))
			reply, err := agent.Run(ctx, req, &witness{t: t, answer: func(_ context.Context, name string, _ json.RawMessage) (json.RawMessage, error) {
				calls = append(calls, name)
				return json.RawMessage(`"noted"`), nil
			}})
			if !strings.HasPrefix(string(reply.JSON), c.reply) || (err == nil) != (c.fails == "") || !strings.Contains(fmt.Sprintf("%T %[1]v", err), c.fails) {
				t.Errorf("got %.200s, %v; want %s, %q", reply.JSON, err, c.reply, c.fails)
			}
			if strings.Join(calls, " ") != c.calls || c.previews != "" && fmt.Sprint(previews) != c.previews {
				t.Errorf("it called %q, and showed %v", calls, previews)
			}
		})
	}
}

func TestACPAgentReadsItsTask(t *testing.T) {
	t.Parallel()
	agent, req := acpAgent(t, "prompt", "tell")
	req.Events[0].Sender = "@notes.txt"
	reply, err := agent.Run(t.Context(), req, &witness{t: t})
	if text := string(reply.JSON); err != nil || !strings.HasPrefix(text, `{"text":"Find the boat.\n\n{\"type\":\"turn\"`) || strings.Contains(text, "@") {
		t.Errorf("got %s, %v", text, err)
	}
	agent.Program = append(agent.Program, "deaf")
	if _, err := agent.Run(t.Context(), req, &witness{t: t}); !strings.Contains(fmt.Sprint(err), "did not ask for the seat's tools") {
		t.Errorf("got %v", err)
	}
}

// lostSeat is the Calls of a turn whose seat has moved.
type lostSeat struct{ *witness }

func (lostSeat) Fence() error { return runner.ErrFenced }

// TestACPLeavesNothing: however the turn ends, the agent and what it has started are dead when Run returns.
func TestACPLeavesNothing(t *testing.T) {
	t.Parallel()
	stopped := errors.New("the node stops")
	for name, c := range map[string]struct {
		steps []string
		want  error
	}{
		"done":                    {[]string{"say Done."}, nil},
		"fenced at a call":        {[]string{"call ask {}", "call recall {}", "wait"}, runner.ErrFenced},
		"fenced at its own tool":  {[]string{askToExecute, "wait"}, runner.ErrFenced},
		"stopped while it thinks": {[]string{"call stop {}", "wait", "wait"}, stopped},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			agent, req := acpAgent(t, append([]string{"call pin {}"}, c.steps...)...)
			pids := t.TempDir() + "/pids"
			agent.Program = append(agent.Program, "family", pids)
			req.Tools = append(req.Tools, req.Tools[0], req.Tools[0])
			req.Tools[2].Name, req.Tools[3].Name = "pin", "stop"
			ctx, stop := context.WithCancelCause(t.Context())
			defer stop(nil)
			w := &witness{t: t}
			w.answer = func(ctx context.Context, name string, _ json.RawMessage) (json.RawMessage, error) {
				switch name {
				case "pin":
					list, _ := os.ReadFile(pids)
					return w.Call(ctx, "", "report", list)
				case "stop":
					stop(stopped)
				case "ask":
					return nil, runner.ErrFenced
				case "recall":
					t.Error("it made a call after the fence")
				}
				return json.RawMessage(`{}`), nil
			}
			if _, err := agent.Run(ctx, req, lostSeat{w}); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
			w.allGone(2, 0)
		})
	}
}

func TestACPDefaults(t *testing.T) {
	t.Parallel()
	for vars, want := range map[string]string{
		"A=1":              `"true "`, // as for a login by subscription
		"GEMINI_API_KEY=k": `"true gemini-api-key"`,
		"GEMINI_API_KEY=k GEMINI_CLI_AUTH_OVERRIDE=vertex-ai GEMINI_CLI_TRUST_WORKSPACE=false": `"false vertex-ai"`,
	} {
		agent, req := acpAgent(t, `say "`, "env GEMINI_CLI_TRUST_WORKSPACE", "env GEMINI_CLI_AUTH_OVERRIDE", "tell", `say "`)
		agent.Env = func(context.Context) (program.Env, error) { return program.Env{Vars: strings.Fields(vars)}, nil }
		if reply, err := agent.Run(t.Context(), req, &witness{t: t}); err != nil || reply.Did.Account != want {
			t.Errorf("%s: got %s, %v; want %s", vars, reply.Did.Account, err, want)
		}
	}
}

func TestACPTimeout(t *testing.T) {
	t.Parallel()
	agent, req := acpAgent(t, "wait", "wait")
	agent.Timeout = 300 * time.Millisecond
	if _, err := agent.Run(t.Context(), req, &witness{t: t}); !errors.As(err, new(*program.TimeoutError)) {
		t.Errorf("got %v", err)
	}
}
