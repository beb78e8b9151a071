package program

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/acp"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// ACP runs an agent that speaks the Agent Client Protocol, such as Gemini CLI. Each turn has a process of its own. The
// agent reads and answers as that of a CLI does, and Run guarantees the same.
type ACP struct {
	Exec
	Task    string           // what the agent is to do, for every turn
	Permit  []string         // the kinds of its own tools that it may use when it asks
	Gateway *gateway.Gateway // nil: every turn fails, and says why
}

// Traits implements runner.Runner. The agent does not speak the exec protocol, so it reports nothing about itself.
func (a ACP) Traits() runner.Traits {
	a.owned = true
	exec := a.Exec.Traits()
	return runner.Traits{Name: exec.Name, Longest: exec.Longest, UsesModel: true, OwnTools: true, Check: exec.Check, Instructions: a.Instructions, WithTask: a.WithTask}
}

// Instructions returns what the record of a turn shows as the agent's task.
func (a ACP) Instructions(runner.Request) (model, text string) { return a.String(), a.Task }

// WithTask returns the same agent with another task.
func (a ACP) WithTask(task string) runner.Runner {
	a.Task = task
	return a
}

// Run implements runner.Runner.
func (a ACP) Run(ctx context.Context, req runner.Request, calls runner.Calls) (reply runner.Reply, err error) {
	ended := a.began(req)
	defer func() { ended(reply, err) }()
	if a.Gateway == nil {
		return runner.Reply{}, errors.New("this node has no gateway, so agents of the Agent Client Protocol cannot run here")
	}
	ctx, cancel := context.WithTimeoutCause(ctx, a.limit(), errTimeout)
	defer cancel()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	a.owned, a.skims, a.maxLine = true, true, acp.MaxLine
	var s *session.Session
	var release func()
	a.Exec, s, release, err = a.settledInSession(ctx, req, session.LayoutOf(a.Program), a.Program)
	defer release()
	if err != nil {
		return runner.Reply{}, err
	}
	line, placed, err := a.turnLine(ctx, req)
	defer placed.Remove()
	if err != nil {
		return runner.Reply{}, err
	}
	files, err := promptFiles(ctx, placed.Request)
	if err != nil {
		return runner.Reply{}, err
	}
	usage := &agentUsage{attempt: meter.From(ctx)}
	if err := usage.attempt.Step(ctx); err != nil {
		return runner.Reply{}, err
	}
	r := &acpRun{
		cliRun:  &cliRun{usage: usage, calls: runner.GuardRepeats(calls, req.Tools), hide: a.env.Hide, wrote: a.wrote(req), end: end, answered: make(chan struct{})},
		preview: preview.From(ctx), steps: steps.From(ctx), files: files, session: s, stop: make(chan struct{}), line: string(withoutMentions(line)),
	}
	r.cancel = sync.OnceFunc(func() { close(r.stop) })
	if reply, err = a.attempt(ctx, req, r); r.rejected && !errors.Is(err, subprocess.ErrAlive) {
		// The new session replaces the old one only if the turn succeeds, so a wrong guess costs no session.
		if err := s.Restart(err.Error()); err != nil {
			return runner.Reply{}, err
		}
		reply, err = a.attempt(ctx, req, r)
	}
	return usage.explain(reply, err, r.wrote)
}

// promptFiles reads the attachments that may fit into a prompt. It does not read the placed copies, which the
// role's other programs can replace with links.
func promptFiles(ctx context.Context, req runner.Request) (files []acp.File, _ error) {
	for _, a := range req.Files() {
		if a.Path == "" || a.Bytes > acp.MaxFile {
			continue
		}
		data, _, err := req.ReadFile(ctx, a)
		if err != nil {
			return nil, err
		}
		files = append(files, acp.File{Path: a.Path, Data: data})
	}
	return files, nil
}

// attempt starts the agent, has it work, and ends it.
func (a ACP) attempt(ctx context.Context, req runner.Request, r *acpRun) (runner.Reply, error) {
	tools := append(slices.Clip(req.Tools), submit)
	open := a.Gateway.Open(ctx, tools, r.call)
	defer open.Close()
	dir, err := filepath.Abs(a.Dir)
	if err != nil {
		return runner.Reply{}, &StartError{a.String(), err}
	}
	config := acp.Config{Dir: dir, URL: a.Gateway.URL(), Token: open.Token, Permit: a.Permit, Files: r.files}
	for _, t := range tools {
		config.Tools = append(config.Tools, t.Name)
	}
	a.env.Vars = slices.Concat(acp.Defaults(a.env.Vars), a.env.Vars)
	a.Exec = a.reaching(a.Gateway)
	a.token = strings.NewReplacer(open.Token, "[token]").Replace
	proc, err := a.start(ctx, req)
	if err != nil {
		return runner.Reply{}, err
	}
	defer func() { _ = endProgram(ctx, proc, farewellTerminate) }()
	if err := proc.AwaitStart(ctx); err != nil && ctx.Err() == nil {
		return runner.Reply{}, errors.Join(&StartError{a.String(), err}, endProgram(ctx, proc, farewellTerminate))
	}
	continues := r.session.ID() != ""
	result, failure := a.talk(ctx, proc, config, r, a.loadLimit(req.Attempt))
	how := farewellPolite
	if ctx.Err() != nil {
		how = farewellTerminate
	}
	endIfStopped(ctx, proc, how)
	open.Close()
	cause := context.Cause(ctx) // a timeout while it exits takes nothing from its answer
	alive := endProgram(ctx, proc, how)
	if r.broke != nil { // no call is under way any more
		panic(r.broke)
	}
	r.charge(result, failure)
	if r.usage.stopped() != nil { // what it says after its tools were refused is no finished answer
		failure = errors.New("it was interrupted")
	}
	end := acpEnd{
		cause: cause, failure: failure, submitted: r.reply, listed: open.Listed(), said: a.finalText(result), cut: result.Cut,
		exit: proc.Exit(), limit: a.limit(), trace: a.trace(proc),
	}
	for line := range strings.Lines(end.said) {
		r.wrote(runner.Clip(strings.TrimSpace(line), maxShownLine), false)
	}
	reply, err := end.outcome()
	r.rejected = continues && cause == nil && result.Text == "" && r.usage.failedIdle(err) &&
		(rejectsSession(failure) || keepsFailing(err.Error(), req.Attempt))
	return reply, errors.Join(err, alive)
}

// talk opens a session and prompts the agent.
func (a ACP) talk(ctx context.Context, proc *subprocess.Child, config acp.Config, r *acpRun, loadLimit time.Duration) (acp.Result, error) {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	watching.Go(func() { r.watch(ctx, proc, end) })
	client := acp.NewClient(ctx, acp.Pipes{Lines: proc.Lines, Write: proc.Write}, config, r)
	defer client.Close()
	if err := client.Initialize(ctx); err != nil {
		return acp.Result{}, err
	}
	var err error
	id := r.session.ID()
	if id == "" {
		id, err = client.NewSession(ctx)
	} else {
		loading, cancel := context.WithTimeoutCause(ctx, loadLimit, errNotLoadedInTime)
		err = client.LoadSession(loading, id)
		cancel()
	}
	if err != nil {
		return acp.Result{}, err
	}
	r.session.Began(id)
	notice := r.session.Notice()
	if first, _, _ := strings.Cut(notice, "\n"); first != "" {
		r.wrote("it is told: "+first, false)
	}
	return client.Prompt(ctx, a.Task+"\n\n"+notice+r.line, r.hasAnswered, r.stop)
}

// rejectsSession reports whether an agent's answer blames its session. Its stderr does not count: it may be a log.
func rejectsSession(failure error) bool {
	e, answered := errors.AsType[*acp.AgentError](failure)
	return errors.Is(failure, acp.ErrNotLoaded) || errors.Is(failure, acp.ErrMaxTokens) ||
		answered && (e.Code == http.StatusBadRequest || sessionRejected.MatchString(e.Message))
}

// finalText returns the agent's last message. A secret may have come in pieces, so it is removed again.
func (a ACP) finalText(result acp.Result) string {
	text := subprocess.Hide{a.env.Hide, a.token}.Replace(result.Text)
	if (result.Cut && text != "") || len(text) > maxPlain {
		return notWhole + shorten.LastBytes(text, maxPlain)
	}
	return text
}

// acpEnd is all that is known once the agent has ended.
type acpEnd struct {
	cause     error // that ended the run first, if any did
	failure   error // of the protocol
	submitted json.RawMessage
	listed    bool
	said      string
	cut       bool // a piece of what it said was too long to be read
	exit      subprocess.ExitStatus
	limit     time.Duration
	trace     Trace
}

func (e acpEnd) outcome() (runner.Reply, error) {
	closed := errors.Is(e.failure, acp.ErrClosed)
	switch {
	case e.submitted != nil:
		return runner.Reply{JSON: e.submitted, Did: runner.Did{Account: e.said}.Clipped()}, nil
	case errors.Is(e.cause, runner.ErrFenced):
		return runner.Reply{}, e.cause
	case errors.Is(e.cause, errTimeout):
		return runner.Reply{}, &TimeoutError{After: e.limit, Trace: e.trace}
	case e.cause != nil:
		return runner.Reply{}, fmt.Errorf("%s was stopped: %w", e.trace.Program, e.cause)
	case e.failure != nil && e.exit.Memory > 0 && (closed || !e.exit.Perhaps), closed && (e.exit.Lost || e.exit.Own && e.exit.Signal != 0):
		return runner.Reply{}, &ExitError{ExitStatus: e.exit, Trace: e.trace}
	case closed && e.exit.Own:
		return runner.Reply{}, &FailedError{Why: fmt.Sprintf("it exited with %d before it had answered", e.exit.Code), Trace: e.trace}
	case e.failure != nil:
		return runner.Reply{}, &FailedError{Why: runner.Clip(e.failure.Error(), runner.MaxWhy), Trace: e.trace}
	case !e.listed:
		return runner.Reply{}, &FailedError{Why: "it did not ask for the seat's tools, so it did not start properly", Trace: e.trace}
	case e.said == "" && e.cut:
		return runner.Reply{}, answerTooLong(e.trace)
	case e.said == "":
		return runner.Reply{}, &FailedError{Why: "it ended without an answer", Trace: e.trace}
	}

	return runner.InWords(e.said), nil
}
