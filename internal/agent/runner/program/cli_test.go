package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// bearer sends the token of a turn.
type bearer string

func (token bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+string(token))
	return http.DefaultTransport.RoundTrip(r)
}

// written is what agents write whose output is their answer.
var written = map[string]string{
	"write":   "\nDear Ann,\n\nthe boat is here.\n\n",
	"much":    strings.Repeat("boat by boat\n", 8000),
	"wide":    "Dear Ann,\n" + strings.Repeat("x", 2*runner.MaxLine) + "\nthe boat is here.\n",
	"endless": strings.Repeat("x", 2*runner.MaxLine) + "\n",
	"sorry":   "Error: no API key\n",
	"chat":    strings.Repeat("boat by boat\n", 8000), // and submits its answer
}

// agentCLI is an agent with a command line of its own, as the real ones behave: it reports success and
// exits with 0 even if its calls failed. Its arguments are the gateway's URL, the token and what it
// does: "answer", "write", "much", "wide", "endless", "chat", "submit", "ask", "deaf", "sorry", "insist", "shout" or "crash".
func agentCLI(_ player, args []string) {
	work, _ := io.ReadAll(os.Stdin)
	does := args[2]
	defer func() {
		if text := written[does]; text != "" {
			fmt.Fprint(os.Stdout, text)
			return
		}
		fmt.Fprintf(os.Stdout, `{"type":"result","subtype":"success","result":"I read %d bytes."}`+"\n", min(len(work), 1))
		if does == "crash" {
			os.Exit(3)
		}
	}()
	if does == "shout" { // as after a tool that showed it a picture
		fmt.Fprintln(os.Stdout, strings.Repeat("x", 3*runner.MaxLine))
	}
	if does == "deaf" || does == "sorry" {
		return
	}
	if !strings.HasSuffix(os.Getenv("NO_PROXY"), "127.0.0.1") { // unlike Go's, clients of other languages would ask a proxy
		fmt.Fprintln(os.Stderr, "its calls would leave the machine")
		return
	}
	ctx := context.Background()
	client := mcp.NewClient(&mcp.Implementation{Name: "agent", Version: "1"}, nil)
	session, err := client.Connect(ctx, &mcp.StreamableClientTransport{Endpoint: args[0], HTTPClient: &http.Client{Transport: bearer(args[1])}, DisableStandaloneSSE: true}, nil)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return
	}
	tools, err := session.ListTools(ctx, nil)
	if err != nil || len(tools.Tools) != 3 {
		fmt.Fprintln(os.Stderr, "tools:", tools, err)
		return
	}
	for range map[string]int{"answer": 1, "write": 1, "submit": 1, "ask": 1, "shout": 1, "insist": 1000}[does] {
		_, _ = session.CallTool(ctx, &mcp.CallToolParams{Name: "recall", Arguments: map[string]any{"query": "boat"}})
	}
	if does == "ask" {
		_, _ = session.CallTool(ctx, &mcp.CallToolParams{Name: "ask", Arguments: map[string]any{"to": "cto", "question": "Whose boat?"}})
	}
	if does == "submit" || does == "chat" {
		_, _ = session.CallTool(ctx, &mcp.CallToolParams{Name: "submit", Arguments: map[string]any{"reply": map[string]any{"boat": "found"}}})
		_, _ = session.CallTool(ctx, &mcp.CallToolParams{Name: "recall", Arguments: map[string]any{"query": "boat"}}) // too late
	}
}

// TestCLI: an agent that knows nothing of us works with its seat's tools. What it says of itself does not
// count: one whose seat has moved makes no further call, and one that never asked for its tools did not work.
func TestCLI(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	g := gateway.New(l)
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error, 1)
	go func() { served <- g.Serve(ctx) }()
	t.Cleanup(func() {
		if stop(); <-served != nil {
			t.Error("the gateway did not end in order")
		}
	})
	type args struct {
		Query string `json:"query"`
	}
	recall := tool.New("recall", "Searches.", false, func(context.Context, tool.Call, args) (any, error) { return nil, nil })
	const partly = `{"text":"A part of this answer is missing because the answer is too long. The tool submit takes long answers.\n\n`
	moved := fmt.Errorf("%w: epoch 8 has it", runner.ErrFenced)
	for does, c := range map[string]struct {
		refuse error
		reply  string
		fails  string
		calls  int
	}{
		"answer":  {nil, `{"text":"I read 1 bytes."}`, "", 1},
		"write":   {nil, `{"text":"Dear Ann,\n\nthe boat is here."}`, "", 1},
		"much":    {nil, partly + strings.ReplaceAll(written["much"][len(written["much"])-1-64<<10:len(written["much"])-1], "\n", `\n`) + `"}`, "", 0},
		"wide":    {nil, partly + `Dear Ann,\nthe boat is here."}`, "", 0},
		"endless": {nil, "", "its answer is a line that is too long", 0},
		"submit":  {nil, `{"boat":"found"}`, "", 1},
		"chat":    {nil, `{"boat":"found"}`, "", 0},
		"ask":     {nil, `{"asked":true}`, "", 2},
		"shout":   {nil, `{"text":"I read 1 bytes."}`, "", 1},
		"crash":   {nil, "", "exited with 3", 0},
		"deaf":    {nil, "", "did not ask for its tools", 0},
		"sorry":   {nil, "", "last words: Error: no API key", 0},
		"insist":  {moved, "", "epoch 8 has it", 1},
	} {
		t.Run(does, func(t *testing.T) {
			t.Parallel()
			e, _ := execOf(t, "agent-cli", "{url}", "{token}", does)
			kind := program.CLIKind{Program: e.Program, Says: program.CLIKinds["claude-code"].Says}
			if written[does] != "" {
				kind = program.OtherCLI(e.Program, nil, "")
			}
			agent := program.CLI{Exec: e, Kind: kind, Task: "Find the boat.", Gateway: g}
			agent.Folder = subprocess.Folder{Path: t.TempDir()}
			h := &overheard{}
			agent.Transcript = h
			called := 0
			w := &witness{t: t, answer: func(_ context.Context, name string, args json.RawMessage) (json.RawMessage, error) {
				called++
				if name == "ask" {
					return json.RawMessage(`{"asked":true}`), nil
				}
				if name != "recall" || string(args) != `{"query":"boat"}` {
					t.Errorf("it called %s with %s", name, args)
				}
				return json.RawMessage(`{"hits":[]}`), c.refuse
			}}
			req := runnertest.Request()
			req.Tools = []tool.Tool{recall, tool.Ask(nil)}
			reply, err := agent.Run(t.Context(), req, w)
			if string(reply.JSON) != c.reply || (err == nil) != (c.fails == "") || err != nil && !strings.Contains(err.Error(), c.fails) {
				t.Errorf("got %s, %v; want %s, %q", reply.JSON, err, c.reply, c.fails)
			}
			if partial := strings.HasPrefix(reply.Did.Account, "A part of this answer"); partial != strings.HasPrefix(c.reply, partly) {
				t.Errorf("its memory calls the answer partial: %t", partial)
			}
			if n := len(h.all); n < 2 || h.all[0] != "began e1" || !strings.HasPrefix(h.all[n-1], "ended: ") || slices.Contains(h.all, "calls recall false") != (c.calls > 0) {
				t.Errorf("its transcript is %q", h.all)
			}
			if errors.Is(err, runner.ErrFenced) != (c.refuse != nil) || called != c.calls {
				t.Errorf("after %d calls: %v", called, err)
			}
		})
	}
}

// TestOtherCLI: an agent that the company document describes finds its tools as the document says, and what it
// writes is its answer. Nothing has the token that it writes.
func TestOtherCLI(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	e, _ := execOf(t)
	e.Program, e.Folder = []string{"sh"}, subprocess.Folder{Path: t.TempDir()}
	agent := program.CLI{Exec: e, Gateway: gateway.New(l), Kind: program.OtherCLI(
		[]string{"sh", "-c", `cat > /dev/null; cat "$0"; echo; echo "${#OTTER_TOKEN} letters"; echo "$OTTER_TOKEN"; echo "with $OTTER_TOKEN" >&2; exit 3`, "{config}"}, map[string]string{"OTTER_TOKEN": "{token}"}, `{"at":"{url}"}`)}
	h := &overheard{}
	agent.Transcript = h
	_, err = agent.Run(t.Context(), runnertest.Request(), &witness{t: t})
	for _, want := range []string{"began e1", `{"at":"http: false`, "26 letters false", "[token] false", "with [token] false"} {
		if !slices.Contains(h.all, want) {
			t.Errorf("it wrote %q, want %q", h.all, want)
		}
	}
	if err == nil || !strings.HasSuffix(err.Error(), " | 26 letters | [token] | with [token]") {
		t.Errorf("got %v", err)
	}
}

// TestCLIThatIsMissing: the error names the program, and not all that it is run with.
func TestCLIThatIsMissing(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	e, _ := execOf(t)
	e.Program = []string{"no-such-agent"}
	agent := program.CLI{Exec: e, Kind: program.CLIKind{Program: []string{"no-such-agent", "--config", "{config}"}}, Gateway: gateway.New(l)}
	agent.Folder = subprocess.Folder{Path: t.TempDir()}
	if _, err := agent.Run(t.Context(), runnertest.Request(), nil); err == nil || !strings.HasPrefix(err.Error(), "no-such-agent could not be started") {
		t.Errorf("got %v", err)
	}
}
