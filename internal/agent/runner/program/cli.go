package program

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// CLI runs an agent that has its own command line, such as Claude Code. The agent reads what a program
// of Exec reads, and calls the seat's tools through the gateway. It answers with the tool `submit`, or
// else with its last message.
//
// Its exit code proves nothing: such agents may exit with 0 when they could do nothing. What they did
// at the gateway decides how the turn ended. Their token ends before they are told to stop, because some
// of them repeat calls while they stop.
type CLI struct {
	Exec                     // Program is the first word of Kind's, for errors
	Kind    CLIKind          // which agent
	Task    string           // what the agent is to do, for every turn
	Gateway *gateway.Gateway // nil: every turn fails, and says why
}

// CLIKind describes a command line.
type CLIKind struct {
	Program []string // and its arguments; {config} is the file that Config makes, {url} the gateway's
	Env     []string // {token} is the turn's
	// Config returns a file that names the gateway, nil for none.
	Config func(url, token string) []byte
	// Says reads a line of the program's output. text is what the agent said last, "" if the line says
	// nothing; failed is why it gave up.
	Says func(line []byte) (text, failed string)
	// Plain: the lines together are what it says, and not the last alone.
	Plain bool

	event         func(line []byte) agentEvent           // nil: it reports no usage
	answerMark    string                                 // is in the lines from which Says takes a text, unless Plain is set
	interruptible bool                                   // on SIGINT it stops and reports its totals
	dollarFlag    string                                 // limits what one run spends
	dirFlag       string                                 // lets it read a folder beside the one that it works in
	defaults      []string                               // variables that a role's env overrides, unlike those of Env
	forSeat       func(k CLIKind, args []string) CLIKind // see ForSeat; it may change args
	layout        session.Layout
	inSession     func(k CLIKind, id, dir string) CLIKind // continues the session id, or begins one for ""
}

// maxPlain is how much of a plain output is kept, in bytes: its end, where the answer is.
const maxPlain = 64 << 10

// notWhole begins a plain output that lost something.
const notWhole = "A part of this answer is missing because the answer is too long. The tool submit takes long answers.\n\n"

// cliRun is one run of such an agent.
type cliRun struct {
	calls runner.Calls
	usage *agentUsage
	wrote func(line string, cut bool) // into the transcript
	end   context.CancelCauseFunc     // of the run
	hide  func(text string) string    // see Env
	cut   bool                        // what it wrote last is not whole

	answered chan struct{} // closed when it has submitted its reply

	mu    sync.Mutex // guards what follows
	reply json.RawMessage
	broke *runner.PanicError
}

// maxShownCall is how much of a call the transcript has, in bytes.
const maxShownCall = 200

// stopsFor is how long an agent may go on after it has submitted its reply.
const stopsFor = 10 * time.Second

// totalsFor is the same for an agent that reports its usage when it ends, after one more answer of its model.
const totalsFor = 30 * time.Second

type submitArgs struct {
	Reply json.RawMessage `json:"reply" jsonschema:"the result of this turn: text, or any JSON"`
}

// nameSubmit names the tool that ends a turn.
const nameSubmit = "submit"

var submit = tool.New(nameSubmit, "Gives the result of this turn and ends it. Call it last, and once.", false,
	func(context.Context, tool.Call, submitArgs) (any, error) {
		return nil, errors.New("the runner takes it")
	})

// call does a call of the agent. It runs on goroutines of the gateway, so a panic is kept for the turn.
func (r *cliRun) call(ctx context.Context, id, name string, args json.RawMessage) (value json.RawMessage, err error) {
	defer func() {
		if p := recover(); p != nil {
			r.mu.Lock()
			r.broke = &runner.PanicError{Value: p, Stack: debug.Stack()}
			r.mu.Unlock()
			err = errors.New("the turn broke: stop")
			r.end(err)
		}
	}()
	if r.hide != nil {
		args = json.RawMessage(r.hide(string(args)))
	}
	select {
	case <-r.answered:
		return nil, tool.Refuse(name, "this turn has its result, and is over: stop now")
	default:
	}
	if name == nameSubmit {
		return r.submitted(args)
	}
	if err := r.usage.stopped(); err != nil {
		return nil, errcode.New(errcode.OverBudget, "%s refused: %v", name, err)
	}
	r.usage.called.Store(true)
	r.wrote(runner.Clip("calls "+name+" "+string(args), maxShownCall), false)
	value, err = r.calls.Call(ctx, id, name, args)
	switch {
	case errors.Is(err, runner.ErrFenced), errors.Is(err, runner.ErrStuck):
		r.end(err)
	case err == nil && name == tool.NameAsk: // the turn ends with it
		r.answer(value)
	}
	return value, err
}

func (r *cliRun) submitted(args json.RawMessage) (json.RawMessage, error) {
	var a submitArgs
	if err := json.Unmarshal(args, &a); err != nil || a.Reply == nil {
		return nil, tool.Refuse(nameSubmit, "reply: write the result of this turn")
	}
	if len(a.Reply) > runner.MaxReply {
		return nil, tool.Refuse(nameSubmit, "reply: it has %d bytes; the limit is %d", len(a.Reply), runner.MaxReply)
	}
	if err := events.ValidData(a.Reply); err != nil {
		return nil, tool.Refuse(nameSubmit, "reply: it is %w", err)
	}
	r.answer(a.Reply)
	return json.RawMessage(`"accepted: stop now"`), nil
}

func (r *cliRun) answer(reply json.RawMessage) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reply == nil {
		close(r.answered)
	}
	r.reply = reply
}

// Run implements runner.Runner.
func (c CLI) Run(ctx context.Context, req runner.Request, calls runner.Calls) (reply runner.Reply, err error) {
	ended := c.began(req)
	defer func() { ended(reply, err) }()
	if c.Gateway == nil {
		return runner.Reply{}, errors.New("this node has no gateway, so agents with a command line of their own cannot run here")
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.limit(), errTimeout)
	defer cancel()
	c.owned, c.skims = true, true
	var s *session.Session
	var release func()
	c.Exec, s, release, err = c.settledInSession(ctx, req, c.Kind.layout, c.Kind.Program)
	defer release()
	if err != nil {
		return runner.Reply{}, err
	}
	first, files, err := c.turnLine(ctx, req)
	defer files.Remove()
	if err != nil {
		return runner.Reply{}, err
	}
	c.Kind = c.Kind.reading(files.Dir)
	if s != nil {
		return c.runInSession(ctx, req, calls, first, s)
	}
	return c.runOnce(ctx, req, calls, first, c.newUsage(ctx))
}

func (c CLI) newUsage(ctx context.Context) *agentUsage {
	return &agentUsage{kind: c.Kind, attempt: meter.From(ctx), seen: map[string]bool{}}
}

// runOnce starts the agent with the turn line first, and waits for its end.
func (c CLI) runOnce(ctx context.Context, req runner.Request, calls runner.Calls, first []byte, usage *agentUsage) (reply runner.Reply, err error) {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	if err := usage.attempt.Step(ctx); err != nil {
		return runner.Reply{}, err
	}
	c.Kind = c.Kind.With(usage.dollarArgs())
	r := &cliRun{usage: usage, calls: runner.GuardRepeats(calls, req.Tools), hide: c.env.Hide, wrote: c.wrote(req), end: end, answered: make(chan struct{})}
	open := c.Gateway.Open(ctx, append(req.Tools[:len(req.Tools):len(req.Tools)], submit), r.call)
	defer open.Close()
	defer usage.watch.end(ctx)
	preview.From(ctx).Hide(open.Token)
	program, err := c.prepare(open.Token)
	if err != nil {
		return runner.Reply{}, &StartError{c.String(), err}
	}
	proc, err := program.start(ctx, req)
	if err != nil {
		return runner.Reply{}, c.named(err)
	}
	defer func() { _ = endProgram(ctx, proc, farewellTerminate) }()
	if err := proc.AwaitStart(ctx); err != nil && ctx.Err() == nil {
		return runner.Reply{}, errors.Join(&StartError{c.String(), err}, endProgram(ctx, proc, farewellTerminate))
	}
	said, failed := c.listen(ctx, proc, append([]byte(c.Task+"\n\n"), withoutMentions(first)...), r)
	if usage.outside > 0 {
		calls.Acted()
	}

	how := farewellPolite
	if ctx.Err() != nil {
		how = farewellTerminate
	}
	endIfStopped(ctx, proc, how)
	open.Close()
	alive := endProgram(ctx, proc, how)
	if r.broke != nil { // no call is under way any more
		panic(r.broke)
	}
	reply, err = c.outcome(ctx, r, open.Listed(), strings.TrimRight(said, "\n"), failed, c.trace(proc), proc.Exit())
	reply, err = usage.explain(reply, err, r.wrote)
	return reply, errors.Join(err, alive)
}

// withoutMentions escapes each @ of a turn line, which leaves its value as JSON unchanged. Claude Code and others replace
// @path in their input with that file, before any permission is checked, and the line has strangers' words.
func withoutMentions(line []byte) []byte {
	return bytes.ReplaceAll(line, []byte("@"), []byte(`\u0040`))
}

// named has the error of a start name the agent alone: its arguments are ours.
func (c CLI) named(err error) error {
	if start := (*StartError)(nil); errors.As(err, &start) {
		start.Program = c.String()
	}
	return err
}

// configFile is in the program's temporary folder.
const configFile = "tools.json"

// prepare makes what the program finds on its start.
func (c CLI) prepare(token string) (Exec, error) {
	e := c.Exec
	values := strings.NewReplacer("{config}", filepath.Join(e.home.Tmp, configFile), "{url}", c.Gateway.URL(), "{token}", token)
	fill := func(texts []string) []string {
		out := make([]string, len(texts))
		for i, text := range texts {
			out[i] = values.Replace(text)
		}
		return out
	}
	e.Program, e.token = fill(c.Kind.Program), strings.NewReplacer(token, "[token]").Replace
	e.env.Vars = slices.Concat(c.Kind.defaults, e.env.Vars, fill(c.Kind.Env))
	e = e.reaching(c.Gateway)
	if c.Kind.Config == nil {
		return e, nil
	}
	return e, e.home.Write(configFile, c.Kind.Config(c.Gateway.URL(), token))
}

// listen gives the program its work and reads until it says no more, or ctx ends. One that has answered
// is not waited for long.
func (c CLI) listen(ctx context.Context, proc *subprocess.Child, work []byte, r *cliRun) (said, failed string) {
	if !proc.Write(ctx, work) {
		return "", ""
	}
	proc.Hush()
	gone, answered, late := proc.Gone, r.answered, (<-chan time.Time)(nil)
	interrupt := sync.OnceFunc(proc.Interrupt)
	for {
		select {
		case <-gone:
			if !proc.Clean() { // killed: what it started may hold its stdout open
				return said, failed
			}
			gone = nil // all is over but for what was written before
		case <-answered:
			answered, late = nil, time.After(stopsFor)
			if c.Kind.event != nil {
				late = time.After(totalsFor)
			}
			if r.usage.stopped() != nil {
				interrupt()
			}
		case <-late:
			return said, failed
		case line, more := <-proc.Lines:
			if !more {
				return said, failed
			}
			if edges, cut := edgesOf(line); cut {
				if c.Kind.answerMark != "" && strings.Contains(edges, c.Kind.answerMark) {
					said, failed = "", "" // an earlier message must not pass for the answer
					r.cut = true
				}
				r.cut = r.cut || c.Kind.Plain // other kinds write more than their answer
				continue
			}
			if r.usage.read(ctx, line) {
				interrupt()
				late = cmp.Or(late, time.After(stopsFor))
			}
			text, why := c.Kind.Says(line)
			more = c.Kind.Plain && said != "" // an empty line belongs to it
			if text+why == "" && !more {
				continue
			}
			for line := range strings.Lines(text) {
				r.wrote(runner.Clip(strings.TrimSpace(line), maxShownLine), false)
			}
			if more {
				text = said + "\n" + text
				r.cut = r.cut || len(text) > maxPlain
				text = strings.ToValidUTF8(shorten.LastBytes(text, maxPlain), "")
			}
			r.cut = r.cut && c.Kind.Plain // for other kinds, each message replaces the last
			said, failed = text, why
		case <-ctx.Done():
			return said, failed
		}
	}
}

// lastWords returns the last three lines of an answer.
func lastWords(said string) []string {
	lines := strings.Split(said, "\n")
	lines = slices.Clone(lines[max(0, len(lines)-3):])
	for i, line := range lines {
		lines[i] = runner.Clip(line, maxShownLine)
	}
	return lines
}

// outcome decides how the turn ended.
func (c CLI) outcome(ctx context.Context, r *cliRun, listed bool, said, failed string, t Trace, exit subprocess.ExitStatus) (runner.Reply, error) {
	if c.Kind.Plain && said != "" { // many programs tell their errors there
		t.Stderr = append(lastWords(said), t.Stderr...)
	}
	switch cause := context.Cause(ctx); {
	case r.reply != nil:
		return runner.Reply{JSON: r.reply, Did: runner.Did{Account: said}.Clipped()}, nil
	case errors.Is(cause, runner.ErrFenced):
		return runner.Reply{}, cause
	case errors.Is(cause, errTimeout):
		return runner.Reply{}, &TimeoutError{After: c.limit(), Trace: t}
	case cause != nil:
		return runner.Reply{}, fmt.Errorf("%s was stopped: %w", t.Program, cause)
	case exit.Memory > 0 && !exit.Perhaps:
		return runner.Reply{}, &ExitError{ExitStatus: exit, Trace: t}
	case r.usage.interrupted: // what it says after its tools were refused is no finished answer
		return runner.Reply{}, &FailedError{Why: "it was interrupted", Trace: t}
	case r.usage.answer != "" && listed:
		return runner.InWords(r.usage.answer), nil
	case failed != "":
		return runner.Reply{}, &FailedError{Why: runner.Clip(failed, runner.MaxWhy), Trace: t}
	case !listed:
		return runner.Reply{}, &FailedError{Why: "it did not ask for its tools, so it did not start properly", Trace: t}
	case exit.Lost || exit.Own && !exit.Good(): // what it said last was not meant to be the answer
		return runner.Reply{}, &ExitError{ExitStatus: exit, Trace: t}
	case said == "" && r.cut:
		return runner.Reply{}, answerTooLong(t)
	case said == "":
		return runner.Reply{}, &FailedError{Why: "it ended without an answer", Trace: t}
	case r.cut:
		said = notWhole + said
	}

	return runner.InWords(said), nil
}

// Instructions names the agent's program, and returns what it is told before the turn.
func (c CLI) Instructions(runner.Request) (model, text string) {
	if len(c.Kind.Program) > 0 {
		model = c.Kind.Program[0]
	}
	return model, c.Task
}

// WithTask returns the same agent with another task.
func (c CLI) WithTask(task string) runner.Runner {
	c.Task = task
	return c
}

// Check returns what the agent needs and this machine does not have, nil if it has all.
func (c CLI) Check(ctx context.Context) error {
	c.owned = true

	return c.check(ctx, c.Kind.Program)
}

// Traits implements runner.Runner. The agent does not speak the exec protocol, so it reports nothing about itself.
func (c CLI) Traits() runner.Traits {
	exec := c.Exec.Traits()
	return runner.Traits{Name: exec.Name, Longest: exec.Longest, UsesModel: true, OwnTools: true, Check: c.Check, Instructions: c.Instructions, WithTask: c.WithTask}
}
