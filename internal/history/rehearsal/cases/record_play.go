package cases

import (
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/mail/journal"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// A Program is the program of a role, where it can reach no provider.
type Program struct {
	Role    company.Role
	AgentID string
	// Run runs it once. A request that the turn's journal does not answer goes to missed, from any goroutine, and then fails.
	Run func(ctx context.Context, req runner.Request, calls runner.Calls, missed func(path string, body []byte)) (runner.Reply, error)
}

// FitProgram refuses the cases that a program cannot play. The error is strictyaml.Problems.
func (f *File) FitProgram(handle string) error {
	for _, c := range f.Cases {
		switch {
		case c.Record == nil:
			c.at.Refuse("has no record, and the runner of "+handle+" is a program", "write one of its turns with tenure turn show -o case; the role must have had a journal in that turn")
		case c.Record.Seat != handle:
			c.at.Refuse("is a turn of "+display.Text(c.Record.Seat)+", not of "+handle, "rehearse that seat")
		}
	}

	return f.report.Err()
}

// Error lets a failure be the cause that ends a playback.
func (f *Failure) Error() string { return f.Message }

// A playback answers the calls of one run from a record, in any order. A program makes one call at a time. The run ends at the
// first call or request that the record lacks.
type playback struct {
	*Record
	role    company.Role
	journal *journal.Journal
	stop    context.CancelCauseFunc

	called    []bool // by step
	calls     []rehearsal.Call
	suspended bool
}

// Play runs a program against the record.
func (r *Record) Play(ctx context.Context, program Program) Played {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	answers := journal.Recorded{}
	for _, s := range r.Steps {
		if s.Request != "" {
			answers[s.Request] = events.TurnStep{Kind: events.StepAnswer, Digest: s.Request, Body: s.Answer}
		}
	}

	p := &playback{Record: r, role: program.Role, journal: journal.New(answers, nil), stop: stop, called: make([]bool, len(r.Steps))}
	req := runner.Request{
		Seat: r.Seat, AgentID: program.AgentID, Epoch: 1, WorkKey: r.WorkKey, Attempt: 1,
		Events: []runner.TriggerEvent{r.Mail}, Journal: p.journal, Rehearsed: true,
	}
	req.SetOpening(r.Opening)
	reply, err := program.Run(ctx, req, p, p.missed)
	failures := p.judge(reply.JSON, err)
	if failure, stopped := errors.AsType[*Failure](context.Cause(ctx)); stopped {
		failures = []Failure{*failure}
	}
	text, _ := outcome.Text(reply.JSON)

	return Played{[]rehearsal.Report{{After: &rehearsal.Run{Reply: text, Calls: p.calls}}}, failures}
}

// judge compares the end of a run with the record.
func (p *playback) judge(reply json.RawMessage, err error) []Failure {
	unused := slices.DeleteFunc(p.unused(), func(i int) bool { return p.Steps[i].Tool == tool.NameListTools }) // a step may have asked for them
	switch {
	case err != nil && (!p.suspended || errors.Is(err, runner.ErrTimedOut)): // a node ignores how a program ends once it has suspended
		return []Failure{{Check: CheckTurn, Message: err.Error()}}
	case len(unused) > 0:
		message := fmt.Sprintf("the program ended, and left %s unused; the first is %s", display.Count(len(unused), "step"), p.describe(unused[0]))
		return []Failure{{Check: CheckSteps, Subject: p.Steps[unused[0]].Tool, Message: message}}
	case !p.suspended && tool.SameCall("", reply) != tool.SameCall("", p.Reply):
		return []Failure{{Check: CheckReply, Message: "the reply differs" + contrast(p.Reply, reply)}}
	}

	return nil
}

// unused returns the indexes of the steps that the program has not asked for.
func (p *playback) unused() (all []int) {
	for i, s := range p.Steps {
		if (s.Request == "" && !p.called[i]) || p.journal.Unused(s.Request) {
			all = append(all, i)
		}
	}

	return all
}

// describe names a step so that a person finds it in the file.
func (p *playback) describe(step int) string {
	s := p.Steps[step]
	if s.Request == "" {
		return fmt.Sprintf("the call of %s in line %d", s.Tool, s.Line)
	}
	requests := slices.DeleteFunc(slices.Clone(p.Steps[:step+1]), func(s Step) bool { return s.Request == "" })

	return fmt.Sprintf("request %d in line %d", len(requests), s.Line)
}

// missed ends the run at a request that is not on record. It runs beside the calls, and so reads nothing that they change.
func (p *playback) missed(path string, body []byte) {
	message := "the program made one request more than the record has"
	if i := slices.IndexFunc(p.Steps, func(s Step) bool { return p.journal.Unused(s.Request) }); i >= 0 {
		message = "the program's request differs from " + p.describe(i) + ", of which the record has only a digest; a prompt, a tool or a setting has changed. If you meant that, send the mail again with a new id, and write a new case"
	}
	if strings.HasSuffix(path, "_tokens") {
		message = "the program had the provider count tokens, which no record has"
	}

	var request struct{ Messages, Input []json.RawMessage }
	_ = json.Unmarshal(body, &request) // else the whole body is shown
	if all := append(request.Messages, request.Input...); len(all) > 0 {
		body = all[len(all)-1]
	}
	p.stop(&Failure{Check: CheckSteps, Message: message + "\nsent last: " + shorten.FitRunes(string(body), maxShown)})
}

// Call implements runner.Calls.
func (p *playback) Call(_ context.Context, _, name string, args json.RawMessage) (json.RawMessage, error) {
	if name == tool.NameCharge { // no record has it
		return json.RawMessage(`{"room":true}`), nil
	}

	unused := p.unused()
	ofTool := slices.DeleteFunc(slices.Clone(unused), func(i int) bool { return p.Steps[i].Tool != name })
	asked := p.unbound(name, args)
	if at := slices.IndexFunc(ofTool, func(i int) bool { return p.unbound(name, p.Steps[i].Args) == asked }); at >= 0 {
		return p.take(ofTool[at], args)
	}

	message := fmt.Sprintf("the program called %s with %s, which the record lacks", name, shorten.FitRunes(string(args), maxShown))
	if len(ofTool) > 0 {
		message = "the arguments differ from " + p.describe(ofTool[0]) + contrast(p.Steps[ofTool[0]].Args, args)
	} else if len(unused) > 0 {
		message += "; its next step is " + p.describe(unused[0])
	}
	p.stop(&Failure{Check: CheckSteps, Subject: name, Message: message})

	return nil, runner.ErrFenced
}

// take uses a step up, and returns what its call has returned.
func (p *playback) take(step int, args json.RawMessage) (json.RawMessage, error) {
	s := p.Steps[step]
	p.called[step] = true
	p.suspended = p.suspended || s.Suspends
	p.calls = append(p.calls, rehearsal.Call{Tool: s.Tool, Args: string(args), Fate: rehearsal.Recorded})
	switch {
	case s.Error != "":
		return nil, errors.New(s.Error)
	case s.Tool == tool.NameStep && members(args)["value"] != nil:
		return json.RawMessage(`{}`), nil
	case s.Tool == tool.NameStep:
		return json.Marshal(map[string]json.RawMessage{"value": s.Value})
	}

	return s.Value, nil
}

// unbound returns a text that is the same for equal calls. It leaves out the arguments that the node fills in, which a record
// has and a program does not write.
func (p *playback) unbound(name string, args json.RawMessage) string {
	all := members(argsOf(args))
	for _, b := range p.role.Bound(name) {
		delete(all, b.Argument)
	}
	if name == tool.NameStep { // a program may record a value without asking for it first
		delete(all, "value")
	}
	args, _ = json.Marshal(all) // it was read from JSON

	return tool.SameCall(name, args)
}

// maxShown is how many characters of a value a failure has.
const maxShown = 600

// contrast shows two values below each other. Of long ones it shows the place where they first differ.
func contrast(recorded, now json.RawMessage) string {
	spell := func(value json.RawMessage) []rune {
		sorted := slices.Clone(value)
		_ = sorted.Format(jsontext.ReorderRawObjects(true)) // else it is shown as it is

		return []rune(string(sorted))
	}
	a, b := spell(recorded), spell(now)
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}

	from, cut := 0, ""
	if same > maxShown/2 {
		from, cut = same-maxShown/10, "…"
	}

	return "\nrecorded: " + cut + shorten.FitRunes(string(a[from:]), maxShown) + "\nnow:      " + cut + shorten.FitRunes(string(b[from:]), maxShown)
}

// The rest of runner.Calls: no seat is held, and nothing acts.

func (p *playback) Suspended() bool      { return p.suspended }
func (p *playback) AwaitsJob() bool      { return p.suspended }
func (p *playback) Fence() error         { return nil }
func (p *playback) FenceOfTenure() error { return nil }
func (p *playback) ExpectModel()         {}
func (p *playback) ListedTools()         {}
func (p *playback) Acted()               {}
