package sim_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/test/sim"
)

const (
	payTool      = "bank__pay"
	researchTool = "research"
)

// teamKeys describes the role of a seat of the team.
func teamKeys(seat string) string {
	const pays = ", approve: [" + payTool + "], when_broken: again, concurrency: 3, memory: {scope: seat}"
	switch seat {
	case sim.JournaledLead:
		return "runner: {exec: [simulated], model_provider: openai}" + pays
	case sim.PlainLead:
		return "runner: {exec: [simulated]}" + pays
	default:
		return "runner: {exec: [simulated]}, concurrency: 3, memory: {scope: seat}"
	}
}

// teamTools reach outside. Their calls take time, so that nodes die and requests are cancelled during them.
func (p *process) teamTools() (all []tool.Tool) {
	if !p.w.hasTeam() {
		return nil
	}

	for _, name := range []string{payTool, researchTool} {
		all = append(all, tool.New(name, "Acts for a request.", true, func(ctx context.Context, _ tool.Call, args requestArgs) (any, error) {
			if p.dead.Load() {
				return nil, errNobody
			}
			r := p.w.team.request(args.Request)
			if p.hasSeenCancelled(r) {
				p.w.fault("at %s %s called %s for %s, although it had seen the cancellation", clock(time.Now()), p.Self, name, r.id)
			}
			if name == payTool {
				p.w.team.locked(func() { r.payments++ })
			}
			_ = pass(ctx, 400*time.Millisecond)
			p.gate.wait()

			return "done", nil
		}))
	}

	return all
}

type requestArgs struct {
	Request string `json:"request"`
}

// member is the agent of a seat of the team.
type member struct {
	agent
	journals bool
}

func (m member) Traits() runner.Traits {
	return runner.Traits{Resumes: m.journals, Journals: m.journals}
}

// teamTurn is one attempt of a member.
type teamTurn struct {
	member
	*teamRequest
	req   runner.Request
	calls runner.Calls
}

// errSuspended ends a lead's attempt, which waits for a job now.
var errSuspended = errors.New("the turn waits for a job")

func (m member) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	m.p.gate.wait()
	if m.p.dead.Load() {
		return runner.Reply{}, errNobody
	}

	w := m.p.w
	w.flush()
	t := teamTurn{m, w.team.request(req.Events[0].Conversation), req, calls}
	began := m.deed(t.asAdmitted())
	began.Start = true
	began.At = time.Now()
	w.judge.Did(began)
	defer w.judge.Ended(began)
	defer m.watchStop(ctx, began, runner.TriggerEvent{Baggage: req.Baggage})()
	if err := pass(ctx, shortest); err != nil {
		return runner.Reply{}, err
	}

	work := t.lead
	if req.Seat != t.seat {
		work = t.research
	}
	text, err := work(ctx)
	if err != nil && !errors.Is(err, errSuspended) {
		return runner.Reply{}, err
	}

	return runner.InWords(text), nil
}

// asAdmitted returns the turn as the cursor has it. A program with a journal is shown its first mail in place of a job's result.
func (t teamTurn) asAdmitted() runner.Request {
	req := t.req
	t.p.w.team.locked(func() {
		if id := t.resumed[req.Epoch]; t.journals && id != "" {
			req.Events = []runner.TriggerEvent{{ID: id, Type: events.JobFinished, Conversation: t.id}}
		}
	})

	return req
}

// do makes a call after a moment of thought.
func (t teamTurn) do(ctx context.Context, name string, args any) (json.RawMessage, error) {
	if err := pass(ctx, 100*time.Millisecond); err != nil {
		return nil, err
	}
	t.p.gate.wait()

	seen := t.p.hasSeenCancelled(t.teamRequest)
	raw, _ := json.Marshal(args) // texts and numbers always encode
	value, err := t.calls.Call(ctx, name, name, raw)
	replayed := t.journals && !t.calls.AwaitsJob()
	if seen && err == nil && !replayed {
		t.p.w.fault("at %s %s accepted a call of %s for %s, although it had seen the cancellation", clock(time.Now()), t.p.Self, name, t.id)
	}
	if t.calls.AwaitsJob() {
		return nil, errSuspended
	}

	return value, err
}

// research answers the turn's questions. It ignores the end of its context while it thinks, so only the fence stops its calls.
func (t teamTurn) research(ctx context.Context) (string, error) {
	how := t.colleagues[t.req.Seat]
	for range how.rounds {
		if _, err := t.do(context.WithoutCancel(ctx), tool.NameSeatStatus, map[string]string{"seat": t.req.Seat}); errors.Is(err, runner.ErrFenced) {
			return "", err
		}
		_ = pass(context.WithoutCancel(ctx), 400*time.Millisecond)
	}
	if len(t.req.Before) == 0 { // a repeat would wait for a person
		if _, err := t.do(ctx, researchTool, requestArgs{t.id}); err != nil {
			return "", err
		}
		if how.fails { // in the attempt that has acted, that is final
			return "", errors.New("the colleague fails")
		}
	}

	var found []string
	for _, e := range t.req.Events {
		var q teamQuestion
		if err := json.Unmarshal(e.Data, &q); err != nil {
			return "", err
		}
		found = append(found, finding(t.req.Seat, q.Question))
	}

	return strings.Join(found, " "), nil
}

func finding(seat, question string) string { return fmt.Sprintf("[%s on %s]", seat, question) }

// A stage is one of a lead's calls, each of which waits for a job.
type stage struct {
	kind events.JobKind
	tool string
	args any
	read func(result json.RawMessage)
}

// lead asks its colleagues, pays, waits and replies.
func (t teamTurn) lead(ctx context.Context) (string, error) {
	stages := []stage{
		{events.JobQuestions, tool.NameAskAll, t.asks, t.readAnswers},
		{events.JobApproval, payTool, requestArgs{t.id}, t.readReceipt},
		{events.JobTimer, tool.NameWait, map[string]float64{"seconds": t.wait.Seconds()}, t.readTime},
	}
	if e := t.req.Events[0]; e.Type == events.JobFinished {
		var finished struct{ Kind events.JobKind }
		if err := json.Unmarshal(e.Data, &finished); err != nil {
			return "", err
		}
		i := slices.IndexFunc(stages, func(s stage) bool { return s.kind == finished.Kind })
		stages[i].read(e.Data)
		stages = stages[i+1:]
	}

	for _, s := range stages {
		if s.kind == events.JobTimer {
			t.p.w.team.locked(func() { t.waitsSince = cmp.Or(t.waitsSince, time.Now()) })
		}
		result, err := t.do(ctx, s.tool, s.args)
		if ended := errors.Is(err, errSuspended) || errors.Is(err, runner.ErrFenced) || ctx.Err() != nil; ended {
			return "waiting", cmp.Or(err, ctx.Err())
		}
		if err != nil && s.kind != events.JobApproval { // a payment may be denied, or interrupted
			return "", err
		}
		s.read(result)
	}

	if !t.p.hasSeenCancelled(t.teamRequest) {
		t.p.w.team.locked(func() { t.replied = true })
	}

	return t.report(), ctx.Err()
}

func (t teamTurn) readAnswers(result json.RawMessage) {
	var got struct{ Answers []teamAnswer }
	if err := json.Unmarshal(result, &got); err != nil {
		t.p.w.fault("%s cannot read its answers %s: %v", t.id, result, err)
	}
	t.p.w.team.locked(func() { t.answers = append(t.answers, got.Answers) })
}

func (t teamTurn) readReceipt(result json.RawMessage) {
	if strings.Contains(string(result), `"done"`) {
		t.p.w.team.locked(func() { t.receipt = true })
	}
}

func (t teamTurn) readTime(result json.RawMessage) {
	var got struct{ Now time.Time }
	var due time.Time
	t.p.w.team.locked(func() { due = t.waitsSince.Add(t.wait) })
	if json.Unmarshal(result, &got) != nil || got.Now.Before(due) || time.Now().Before(got.Now) {
		t.p.w.fault("at %s the wait of %s, which lasts until %s, has returned %s", clock(time.Now()), t.id, clock(due), result)
	}
}
