package program

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

var errTimeout = errors.New("the runner's timeout passed")

// Exec runs a program for each turn and speaks JSON lines with it over stdin and
// stdout, one object a line, at most MaxLine bytes; stderr is logged.
//
// The program reads {"type":"turn",…}, may write any number of
// {"type":"call","id","tool","args"} and reads a {"type":"result","id",…} for
// each, in order, and may stream {"type":"text","text"}; then it writes one {"type":"done","reply"} or
// {"type":"failed","why"} and exits with 0. What it prints after that is passed
// over. When its seat moves or the node stops it reads {"type":"fenced"}; then,
// as on a timeout, its stdin closes, its process group gets SIGTERM and, two
// seconds later, everything that is left of it SIGKILL. When a person stops the turn
// it is the same, after one second.
//
// The program starts in the node's working directory. It never gets the TENURE_ variables: they
// configure the node, and may carry its secrets. One that is isolated, or that another user runs,
// gets few of the others, see subprocess.Program.
//
// The binary must call subprocess.KeepIfAsked first in main.
type Exec struct {
	Program []string        // path, or name to find on PATH, and arguments
	Timeout time.Duration   // of a whole run; 0 is DefaultTimeout
	Log     *slog.Logger    // nil: nothing is logged
	Mark    subprocess.Mark // whose children the processes are
	// Transcript keeps what the program writes to stderr; nil: nothing does.
	Transcript Transcript
	// Env says what the program finds in its environment beside the node's variables; nil: nothing.
	Env func(context.Context) (Env, error)
	// Dir is where the program works; "" for the node's working directory, or for a folder of its own where
	// the program has some.
	Dir    string
	Folder subprocess.Folder // has these folders
	Limits subprocess.Limits
	// Isolation decides what the program sees.
	Isolation isolation.Seat
	// Network limits what a confined program reaches; nil: nothing does.
	Network *Egress
	// Concurrency is how many turns the seat runs at once; 0 means 1. Above 1, a program without Dir works in Folder.
	Concurrency int
	// Slots gives each running program of a seat its own folders in Folder; nil: all get the same.
	Slots *Programs
	// Sessions says that each conversation has a folder of its own; see the type Sessions.
	Sessions bool
	// Model is the zero value unless Env gives the program a model.
	Model Model

	model    *gateway.ModelRoute      // nil without a model
	env      Env                      // set by Run
	token    func(text string) string // removes the token of the run; nil: it has none
	home     subprocess.Home
	isolated bool
	agent    isolation.Agent // the zero value unless owned
	own      []string        // the folders that it can change if it is isolated
	tools    string          // HOST:PORT of the gateway, which the program reaches whatever its Network; "" for none
	loadFor  time.Duration   // tests shorten loadLimit with it
	owned    bool            // the program has folders of its own
	maxLine  int             // of its stdout, in bytes; 0 is MaxLine
	skims    bool            // lines that are too long come as subprocess.Cut with their edges, and end nothing
}

// Env is what a program's environment gets from its role.
type Env struct {
	Vars []string                 // NAME=value
	Hide func(text string) string // removes the role's secrets from what the program writes; nil: it has none
	User *subprocess.User         // runs the program, in folders of its own; nil: the node's user
	// Model is what the program asks through the node; nil for none. Its Room is not set.
	Model *modelproxy.Config
}

// stdioVariable tells an SDK, as soon as it is imported, that stdin and stdout carry the protocol. It can then divert
// what the rest of the program prints while it loads.
const stdioVariable = "SEAT_STDIO=exec"

// speaking returns e with stdioVariable in its environment.
func (e Exec) speaking() Exec {
	e.env.Vars = append(slices.Clip(e.env.Vars), stdioVariable)
	return e
}

// Check returns what the program needs and this machine does not have, nil if it has all. It starts nothing.
func (e Exec) Check(ctx context.Context) error { return e.check(ctx, e.Program) }

// check is Check for the whole command line.
func (e Exec) check(ctx context.Context, command []string) error {
	program := subprocess.Program{Command: command, Dir: e.Dir, Limits: e.Limits}
	if e.Env != nil {
		env, err := e.Env(ctx)
		if err != nil {
			return fmt.Errorf("%s cannot run here: %w", e, err)
		}
		program.User = env.User
	}
	if e.Network != nil {
		program.Network = &subprocess.Network{}
	}

	e.own = []string{e.Dir, e.Folder.Lasting(program.User).Work}
	sees := e.sees(command)
	sees.Mounts = e.owned && isolation.Mounts(command)
	if err := e.Isolation.Check(program, sees); err != nil {
		return &StartError{e.String(), err}
	}

	return nil
}

// noLeftovers keeps a program from starting beside what an ended one has left (H6). Running ones do not count.
func (e Exec) noLeftovers(ctx context.Context, seat string) error {
	if e.Mark.Started == nil {
		return nil
	}
	if err := e.Mark.Started.Ended(ctx, seat); err != nil {
		return errors.Join(&runner.WaitError{Why: "the seat's last program has not ended", Harmless: true}, err)
	}
	return nil
}

func (e Exec) withEnv(ctx context.Context) (_ Exec, err error) {
	if e.Env != nil {
		if e.env, err = e.Env(ctx); err != nil {
			return e, fmt.Errorf("%s %w: %w", e, runner.ErrNotStarted, err)
		}
	}
	return e, nil
}

// verdict is how a conversation ended, before it is known how the program did.
type verdict struct {
	reply    json.RawMessage // of a done line
	did      runner.Did
	err      func(t Trace) error                   // what became of the run otherwise
	farewell subprocess.Farewell                   // how the program is to be ended
	byExit   func(s subprocess.ExitStatus) verdict // set when the exit status decides
}

// How a program is ended.
var (
	farewellPolite    = subprocess.Farewell{Polite: true}     // it has answered
	farewellTerminate = subprocess.Farewell{}                 // its stdin closes, it gets SIGTERM, then SIGKILL
	farewellFenced    = subprocess.Farewell{Last: fencedLine} // the same, the fenced line first
)

// endProgram ends a program, sooner if a person waits for it.
func endProgram(ctx context.Context, c *subprocess.Child, how subprocess.Farewell) error {
	how.Soon = errors.Is(context.Cause(ctx), runner.ErrStoppedByPerson)
	return c.End(ctx, how)
}

// endIfStopped ends a program that a person has stopped, without waiting for its call: a cancellation lets that finish. A later
// endProgram waits for this end, and has its error.
func endIfStopped(ctx context.Context, c *subprocess.Child, how subprocess.Farewell) {
	if errors.Is(context.Cause(ctx), runner.ErrStoppedByPerson) {
		_ = endProgram(ctx, c, how)
	}
}

// start starts the program of a run.
func (e Exec) start(ctx context.Context, req runner.Request) (*subprocess.Child, error) {
	return e.startWith(ctx, req, e.wrote(req), e.refusals(req, steps.From(ctx)).Add)
}

func (e Exec) startWith(ctx context.Context, req runner.Request, stderr func(line string, cut bool), refused func(target, why string)) (*subprocess.Child, error) {
	if len(e.Program) == 0 || e.Program[0] == "" {
		return nil, &StartError{"an empty program", errors.New("the runner names none")}
	}
	log := e.Log
	if log != nil {
		log = log.With(keySeat, req.Seat, keyEpoch, req.Epoch)
	}
	program := subprocess.Program{
		Command: e.Program, Dir: e.Dir, Env: e.env.Vars, User: e.env.User, Limits: e.Limits, Hide: subprocess.Hide{e.env.Hide, e.token}, Mark: e.Mark, Of: req.Seat, Epoch: req.Epoch, Log: log, Wrote: stderr, Skims: e.skims, Edges: true, MaxLine: e.maxLine, Expected: true,
	}
	if e.isolated {
		program.Confined = e.Isolation.Confine(e.sees(e.Program))
	}
	if err := e.connect(ctx, &program, req, refused); err != nil {
		return nil, &StartError{e.String(), err}
	}
	c, err := program.Start()
	if err != nil {
		return nil, &StartError{e.String(), err}
	}
	return c, nil
}

// Run starts the program and talks with it until it ended, in whichever way.
// See Runner for what it returns.
func (e Exec) Run(ctx context.Context, req runner.Request, calls runner.Calls) (reply runner.Reply, err error) {
	ended := e.began(req)
	defer func() { ended(reply, err) }()
	limit := e.limit()
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errTimeout)
	defer cancel()

	e, s, release, err := e.settledInSession(ctx, req, session.Folder, nil)
	defer release()
	if err != nil {
		return runner.Reply{}, err
	}

	req.FolderNotice = strings.TrimSpace(s.Notice())
	first, files, err := e.turnLine(ctx, req)
	defer files.Remove()
	if err != nil {
		return runner.Reply{}, err
	}

	e = e.withModel()
	defer e.model.Close()
	made := callsOfProgram(req, calls)
	defer e.serveModel(ctx, req, made)(&reply, &err)

	c, err := e.speaking().start(ctx, req)
	if err != nil {
		return runner.Reply{}, err
	}
	// Also when calls panics: the children must not outlive this call (H7).
	defer func() { _ = endProgram(ctx, c, farewellTerminate) }()

	t := &talk{child: c, calls: made, about: req.About, limit: limit}
	return e.conclude(ctx, t, t.run(ctx, first))
}

// conclude ends the program and returns the result of its run.
func (e Exec) conclude(ctx context.Context, t *talk, v verdict) (_ runner.Reply, err error) {
	c := t.child
	alive := endProgram(ctx, c, v.farewell)
	if v.byExit != nil {
		v = v.byExit(c.Exit())
	}
	if v.err != nil {
		err = t.calls.blame(v.err(e.trace(c)))
	}
	return runner.Reply{JSON: v.reply, Did: v.did}, errors.Join(err, alive)
}

// trace returns what is known of a program that has ended.
func (e Exec) trace(c *subprocess.Child) Trace {
	t := Trace{Program: e.String(), Stderr: c.LastWords(), isolated: e.isolated}
	if m := e.env.Model; m != nil {
		t.modelAdvice = func(output []string) string { return m.Advice(e.env.Vars, output) }
	}

	return t
}

func (e Exec) limit() time.Duration {
	if e.Timeout <= 0 {
		return runner.DefaultTimeout
	}
	return e.Timeout
}

// Traits implements runner.Runner.
func (e Exec) Traits() runner.Traits {
	return runner.Traits{
		Name: e.String(), Longest: subprocess.StartLimit + e.limit() + runner.AbandonFor, Reports: true, Check: e.Check,
		Resumes: e.Model.Journal, Journals: e.Model.Journal,
	}
}

// String names the program.
func (e Exec) String() string { return strings.Join(e.Program, " ") }

// talk is the conversation of one run.
type talk struct {
	child *subprocess.Child
	calls *programCalls
	about *runner.About
	limit time.Duration
	lines int

	runID   string // that a kept program may echo
	running bool   // the program has had a turn before

	// See answerHeld.
	held      []Line
	patience  <-chan time.Time
	impatient bool
}

// run talks until there is a verdict. It does one call after another: the
// program may ask for several at once and reads the results in order.
func (t *talk) run(ctx context.Context, first []byte) verdict {
	defer t.calls.journal.StopReading()

	if !t.running {
		if err := t.child.AwaitStart(ctx); err != nil && ctx.Err() == nil {
			return verdict{farewell: farewellTerminate, err: func(tr Trace) error {
				return &StartError{tr.Program, err}
			}}
		}
	}
	if !t.child.Write(ctx, first) {
		return t.stopped(ctx)
	}
	gone := t.child.Gone
	for {
		if v, over := t.answerHeld(ctx); over {
			return v
		}

		select {
		case <-ctx.Done():
			return t.stopped(ctx)
		case <-t.patience:
			t.impatient = true
		case <-gone:
			if !t.child.Clean() {
				// Killed: the program died of it, but what it started may hold its
				// stdout open for ever.
				return verdict{farewell: farewellPolite, byExit: exited}
			}
			gone = nil // all is over but for what was written before
		case text, ok := <-t.child.Lines:
			if ctx.Err() != nil {
				return t.stopped(ctx)
			}
			if !ok {
				return t.fellSilent()
			}
			t.lines++
			if v, over := t.line(ctx, text); over {
				return v
			}
		}
	}
}

// line handles one line; over says that the conversation is.
func (t *talk) line(ctx context.Context, text []byte) (v verdict, over bool) {
	if ofOtherRun(text, t.runID) {
		return t.broke(t.lines, otherRun, text), true
	}
	l, err := DecodeLine(text)
	if err != nil {
		return t.broke(t.lines, err.Error(), text), true
	}

	t.about.Take(l.About)
	switch l.Type {
	case LineDone:
		v := verdict{reply: l.Reply, did: l.Did, farewell: farewellPolite}
		v.byExit = func(s subprocess.ExitStatus) verdict {
			// An exit we had to bring about says nothing about its work.
			if s.Own && !s.Good() {
				return exited(s)
			}
			return verdict{reply: l.Reply, did: l.Did}
		}
		return v, true
	case LineFailed:
		return verdict{did: l.Did, farewell: farewellPolite, err: l.failure}, true
	case LineText, LineReset:
		l.show(preview.From(ctx))
		return verdict{}, false
	case LineCall:
		t.held = append(t.held, l)
		return verdict{}, false
	default:
		panic(fmt.Sprintf("turn: DecodeLine let type %q through", l.Type))
	}
}

// stopped is the verdict when ctx ended first.
func (t *talk) stopped(ctx context.Context) verdict {
	cause := context.Cause(ctx)
	if errors.Is(cause, errTimeout) {
		return verdict{farewell: farewellTerminate, err: func(tr Trace) error {
			return &TimeoutError{After: t.limit, Silent: t.lines == 0, Trace: tr}
		}}
	}
	return verdict{farewell: farewellFenced, err: func(tr Trace) error {
		return fmt.Errorf("%s was stopped: %w", tr.Program, cause)
	}}
}

const closedStdout = "it closed its stdout without a done or failed line and went on running"

var lineTooLong = fmt.Sprintf("the line is longer than %d bytes", runner.MaxLine)

// fellSilent is the verdict when stdout ended without an answer.
func (t *talk) fellSilent() verdict {
	if t.child.TooLong() {
		return t.broke(t.lines+1, lineTooLong, nil)
	}
	if t.running && t.lines == 0 { // only once it has exited is it certain whether it read the turn
		select {
		case <-t.child.Gone:
		case <-time.After(time.Second):
		}
	}
	v := verdict{farewell: farewellPolite}
	v.byExit = func(s subprocess.ExitStatus) verdict {
		if s.Own || s.Lost {
			return exited(s)
		}
		return t.broke(0, closedStdout, nil)
	}
	return v
}

func (t *talk) broke(line int, what string, text []byte) verdict {
	excerpt := excerptOf(text)
	return verdict{farewell: farewellTerminate, err: func(t Trace) error {
		return &ProtocolError{Line: line, What: what, Excerpt: excerpt, Trace: t}
	}}
}

func excerptOf(line []byte) string {
	return runner.Clip(string(bytes.ToValidUTF8(line[:min(len(line), runner.MaxExcerpt)], []byte("�"))), runner.MaxExcerpt)
}

func exited(s subprocess.ExitStatus) verdict {
	return verdict{err: func(t Trace) error {
		return &ExitError{ExitStatus: s, Trace: t}
	}}
}
