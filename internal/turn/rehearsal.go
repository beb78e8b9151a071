package turn

import (
	"context"
	"log/slog"
	"sync"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// A Rehearsal runs a model's turn with the code that runs a live one, on a worker that has no ledger, no record and no
// way to send or post. So the turn has only the effects of the model's requests, and of the fields here.
type Rehearsal struct {
	Runner    runner.Runner
	Tools     []tool.Tool
	Memory    Memory
	Jobs      JobAttempt                     // it is opened, and never committed
	History   map[string]events.ExchangeKept // the conversation's earlier turns, by work key
	Documents DocumentsFunc                  // may be nil
	Files     runner.FileReader              // may be nil
	Around    func(ctx context.Context, t *Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error)
	// Fence returns an error once the rehearsal may do nothing more.
	Fence func() error
}

// Rehearsed is what a Rehearsal did.
type Rehearsed struct {
	Steps    []events.TurnStep    // without those that only a worker records: the beginning and the end
	Reply    runner.Reply         // JSON is what the completion would have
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
	a := &attempt{agent: Agent{Runner: r.Runner}, turn: t, jobs: r.Jobs, log: w.Log}
	t.record(recorder, nil, keptHistory(r.History))
	t.FileReader = r.Files
	t.flight = &flight{}
	t.Rehearsed, t.Rewords = true, true
	r.Memory.Open(t)
	w.work(steps.With(ctx, recorder), a)
	done.Reply, done.Exchange, done.Err = a.reply, t.recording.Exchange, a.err
	done.Reply.JSON = a.final
	return done
}

// fenceOnly is the Admission of a worker that starts no turn by itself.
type fenceOnly func() error

func (fenceOnly) MayStart(string) (uint64, error) { return 0, runner.ErrFenced }

func (f fenceOnly) Fence(string, uint64) error { return f() }

// keptHistory is the history of a rehearsal, which has one conversation and purges nothing.
type keptHistory map[string]events.ExchangeKept

func (h keptHistory) Exchanges(context.Context, string, string, string, []string) (map[string]events.ExchangeKept, error) {
	return h, nil
}

func (keptHistory) DropExchanges(context.Context, string, string, string, string) error { return nil }
