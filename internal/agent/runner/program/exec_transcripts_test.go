package program_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

func init() { behaviours["relay"] = relay }

// relay connects its stdin and stdout to the test.
func relay(_ player, args []string) {
	signal.Ignore(syscall.SIGTERM) // it has to pass fenced on
	conn, err := net.Dial("tcp", args[0])
	if err != nil {
		panic(err)
	}
	go io.Copy(os.Stdout, conn)
	io.Copy(conn, os.Stdin)
}

// transcriptTools are the seat's in every transcript.
var transcriptTools = []tool.Tool{
	{Name: "shop__order", Does: "Orders something.", Args: json.RawMessage(`{"type":"object","properties":{"what":{"type":"string"}}}`),
		Hints: json.RawMessage(`{}`), Instructions: "Order little."},
	{Name: "shop__stock", Args: json.RawMessage(`{"type":"object"}`), Hints: json.RawMessage(`{}`)},
}

// filesDir matches the folder of a turn's files, whose name is random.
var filesDir = regexp.MustCompile(`"path":"[^"]*/`)

// transcriptLine has the fields of all lines.
type transcriptLine struct {
	Type, Run, ID, Tool, Text, Why, Error, Seat string
	Args, Reply, Value, Memory                  json.RawMessage
	OK, Suspended                               bool
	Did                                         runner.Did

	AgentID string `json:"agent_id"`
	WorkKey string `json:"work_key"`
	Epoch   uint64
	Attempt int
	Events  []runner.TriggerEvent
	Before  []tool.Past
	Resume  *runner.Resume
	runner.Briefing
}

// playedTurn is a Run whose calls the transcript answers.
type playedTurn struct {
	runnertest.Calls
	run       string // as the node names it
	stop      context.CancelCauseFunc
	calls     chan transcriptLine
	results   chan transcriptLine
	previews  chan preview.Event
	suspended atomic.Bool

	over  chan struct{}
	reply runner.Reply
	err   error
}

func (p *playedTurn) Fence() error    { return nil }
func (p *playedTurn) Suspended() bool { return p.suspended.Load() }

func (p *playedTurn) Call(ctx context.Context, id, name string, args json.RawMessage) (json.RawMessage, error) {
	p.calls <- transcriptLine{ID: id, Tool: name, Args: args}
	select {
	case result := <-p.results:
		if p.suspended.Store(result.Suspended); !result.OK {
			return nil, errors.New(result.Error)
		}
		return result.Value, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// transcriptPlayer brings the node to write its lines of a transcript, and checks what the program's lines bring about.
type transcriptPlayer struct {
	t        *testing.T
	runner   runner.Runner
	listener net.Listener
	conn     net.Conn
	input    *bufio.Reader
	turns    map[string]*playedTurn // by the transcript's run
	callers  map[string]*playedTurn // by the id of a call that has reached Calls
}

func (p *transcriptPlayer) start(l transcriptLine) {
	ctx, stop := context.WithCancelCause(p.t.Context())
	played := &playedTurn{
		stop: stop, calls: make(chan transcriptLine, 9), results: make(chan transcriptLine, 1),
		previews: make(chan preview.Event, 9), over: make(chan struct{}),
	}
	p.turns[l.Run] = played
	ctx = preview.With(ctx, preview.NewWriter(func(e preview.Event) { played.previews <- e }))
	req := runner.Request{
		Seat: l.Seat, AgentID: l.AgentID, Epoch: l.Epoch, WorkKey: l.WorkKey, Attempt: l.Attempt, Events: l.Events, Before: l.Before,
		Resume: l.Resume, Briefing: l.Briefing, Tools: transcriptTools, Remembers: func() json.RawMessage { return l.Memory },
	}
	req = runnertest.WithFiles(req, []byte("hello"))
	go func() {
		defer close(played.over)
		played.reply, played.err = p.runner.Run(ctx, req, played)
	}()
	p.t.Cleanup(func() { <-played.over })
	if p.conn == nil {
		var err error
		if p.conn, err = p.listener.Accept(); err != nil {
			p.t.Fatal(err)
		}
		p.t.Cleanup(func() { p.conn.Close() })
		p.input = bufio.NewReader(p.conn)
	}
}

func (p *transcriptPlayer) nodeWrites(l transcriptLine, want string) {
	switch l.Type {
	case "turn":
		p.start(l)
	case "result":
		if caller := p.callers[l.ID]; caller != nil {
			caller.results <- l
		}
	default:
		p.turns[l.Run].stop(runner.ErrFenced)
	}
	got, err := p.input.ReadString('\n')
	got = filesDir.ReplaceAllString(got, `"path":"/files/`)
	if l.Run != "" {
		if l.Type == "turn" {
			var named transcriptLine
			json.Unmarshal([]byte(got), &named)
			p.turns[l.Run].run = named.Run
		}
		want = p.renamed(l, want)
	}
	if err != nil || !equalJSON(got, want) {
		p.t.Fatalf("the node wrote (%v)\n%swant\n%s", err, got, want)
	}
}

func (p *transcriptPlayer) renamed(l transcriptLine, text string) string {
	return strings.Replace(text, `"run":"`+l.Run+`"`, `"run":"`+p.turns[l.Run].run+`"`, 1)
}

func (p *transcriptPlayer) programWrites(l transcriptLine, text string) {
	played := p.turns[l.Run]
	fmt.Fprintln(p.conn, p.renamed(l, text))
	switch {
	case l.Tool == "list_tools": // the runner answers it
	case l.Type == program.LineCall:
		got := receive(p.t, played, played.calls)
		if p.callers[l.ID] = played; got.ID != l.ID || got.Tool != l.Tool || !equalJSON(string(got.Args), string(l.Args)) {
			p.t.Errorf("%s became the call %+v", text, got)
		}
		if _, err := budget.ParseCharge(l.Args); l.Tool == "charge" && err != nil {
			p.t.Errorf("%s: %v", text, err)
		}
	case l.Type == program.LineText && l.Text == "": // it only carries about
	case l.Type == program.LineText, l.Type == program.LineReset:
		if got := receive(p.t, played, played.previews); got != (preview.Event{Kind: preview.Kind(l.Type), Text: l.Text}) {
			p.t.Errorf("%s became the preview %+v", text, got)
		}
	case l.Type == program.LineDone:
		if <-played.over; played.err != nil || !equalJSON(string(played.reply.JSON), string(l.Reply)) || !reflect.DeepEqual(played.reply.Did, l.Did) {
			p.t.Errorf("%s became %s, %+v, %v", text, played.reply.JSON, played.reply.Did, played.err)
		}
	default:
		<-played.over
		failed, is := errors.AsType[*program.FailedError](played.err)
		if (!is || failed.Why != l.Why) && (l.Why != "cancelled" || !errors.Is(played.err, runner.ErrFenced)) {
			p.t.Errorf("%s became %v", text, played.err)
		}
	}
}

func receive[T any](t *testing.T, of *playedTurn, from <-chan T) (got T) {
	t.Helper()
	select {
	case got = <-from:
	case <-of.over:
		t.Fatalf("the turn ended early: %v", of.err)
	}
	return got
}

func equalJSON(a, b string) bool {
	var x, y any
	return json.Unmarshal([]byte(a), &x) == nil && json.Unmarshal([]byte(b), &y) == nil && reflect.DeepEqual(x, y)
}

// execOfKind returns a runner of a plain, kept or multiplexed program.
func execOfKind(t *testing.T, kind string, change func(*program.Exec)) runner.Runner {
	t.Helper()
	k := multiplexRunner(t)
	change(&k.Exec)
	if k.Multiplex = kind == "multiplex"; kind == "plain" {
		return k.Exec
	}
	return k
}

// TestProtocolTranscripts plays the transcripts that the SDKs pass too.
func TestProtocolTranscripts(t *testing.T) {
	files, _ := filepath.Glob("../../../../sdk/transcripts/*.txt")
	if len(files) == 0 {
		t.Fatal("there are no transcripts")
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			listener, errListen := net.Listen("tcp", "127.0.0.1:0")
			if err := errors.Join(err, errListen); err != nil {
				t.Fatal(err)
			}
			defer listener.Close()
			kind, _, _ := strings.Cut(filepath.Base(file), "-")
			relayed, _ := execOf(t, "relay", listener.Addr().String())
			p := transcriptPlayer{
				t: t, listener: listener, turns: map[string]*playedTurn{}, callers: map[string]*playedTurn{},
				runner: execOfKind(t, kind, func(e *program.Exec) { e.Program = relayed.Program }),
			}
			for line := range strings.Lines(string(text)) {
				side, line, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
				if side == "#" {
					continue
				}
				var l transcriptLine
				if err := json.Unmarshal([]byte(line), &l); err != nil {
					t.Fatal(err)
				}
				map[string]func(transcriptLine, string){">": p.nodeWrites, "<": p.programWrites}[side](l, line)
			}
			for _, played := range p.turns {
				if <-played.over; len(played.calls)+len(played.previews) > 0 {
					t.Error("there were more calls or previews than lines")
				}
			}
		})
	}
}
