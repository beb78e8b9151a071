package turn

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// A Rehearsal runs a model's turn with the code that runs a live one, on a worker that has no ledger, no record and no
// way to send or post. So the turn has only the effects of the model's requests, and of the fields here.
type Rehearsal struct {
	Model     Model
	Tools     []tool.Tool
	Memory    Memory
	Jobs      JobAttempt                     // it is opened, and never committed
	History   map[string]events.ExchangeKept // the conversation's earlier turns, by work key
	Documents DocumentsFunc                  // may be nil
	Files     FileReader                     // may be nil
	Around    func(ctx context.Context, t *Turn, next func(context.Context) (Reply, error)) (Reply, error)
	// Fence returns an error once the rehearsal may do nothing more.
	Fence func() error

	// Given, if not nil, are the turn's rounds. Then the model is not asked: the rehearsal only builds what later turns read
	// of this one. Of their calls, only those of the tools in Repeated are made, and get new results.
	Given    []events.TurnStep
	Repeated []string
}

// Rehearsed is what a Rehearsal did.
type Rehearsed struct {
	Steps    []events.TurnStep    // without those that only a worker records: the beginning and the end
	Reply    Reply                // JSON is what the completion would have
	Exchange *events.ExchangeKept // what later turns would read; nil for nothing
	Err      error
}

// Run rehearses a turn that has its mail, its baggage and the time at which it began.
func (r Rehearsal) Run(ctx context.Context, t *Turn) (done Rehearsed) {
	var mu sync.Mutex
	recorder := steps.Collect(func(s events.TurnStep) {
		mu.Lock()
		defer mu.Unlock()
		done.Steps = append(done.Steps, s)
	})
	w := &Worker{
		Admission: fenceOnly(r.Fence), Memory: r.Memory, Documents: r.Documents, Log: slog.New(slog.DiscardHandler),
		Tools: func(context.Context, string) []tool.Tool { return r.Tools },
	}
	w.Around = append(w.Around, r.Around)
	a := &attempt{agent: Agent{Runner: r.Model}, turn: t, jobs: r.Jobs, log: w.Log}
	if r.Given != nil {
		a.agent.Runner = givenRounds{r.Model, r.Given, r.Repeated}
	}
	t.recording, t.files, t.flight = &recording{Recorder: recorder, kept: r.History}, r.Files, &flight{}
	t.rehearsed, t.Rewords = true, true
	r.Memory.Open(t)
	w.work(steps.With(ctx, recorder), a)
	done.Reply, done.Exchange, done.Err = a.reply, t.recording.exchange, a.err
	done.Reply.JSON = a.final
	return done
}

// fenceOnly is the Admission of a worker that starts no turn by itself.
type fenceOnly func() error

func (fenceOnly) MayStart(string) (uint64, error) { return 0, ErrFenced }

func (f fenceOnly) Fence(string, uint64) error { return f() }

// givenRounds is a Model whose answers and results are known.
type givenRounds struct {
	Model
	rounds   []events.TurnStep
	repeated []string
}

// Run implements Runner.
func (g givenRounds) Run(ctx context.Context, req Request, calls Calls) (Reply, error) {
	run := &modelRun{Model: g.Model, req: req}
	if err := run.open(ctx); err != nil {
		return Reply{}, err
	}
	rounds := slices.Clone(g.rounds)
	for i, s := range rounds {
		if s.Kind == events.StepCall && s.Outcome == string(events.CallMade) && slices.Contains(g.repeated, s.Tool) {
			value, err := calls.Call(ctx, s.CallID, s.Tool, s.Input)
			rounds[i] = callStep(s.At, s.CallID, s.Tool, s.Input, value, err)
		}
	}
	last, err := run.replay(rounds)
	if err != nil {
		return Reply{}, err
	}
	reply, err := Reply{JSON: json.RawMessage("null"), Messages: storedMessages(run.said)}, errAsked
	if last != nil {
		reply, err = inWords(last.Content), nil
	}
	if run.past != nil {
		req.recording.exchange = run.exchange(reply, err)
	}
	return reply, err
}
