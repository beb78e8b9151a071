package program

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/egress"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/mail/journal"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// A Model lets a program ask a model through the node, which keeps the key and counts the tokens. Env.Model says which.
type Model struct {
	Gateway   *gateway.Gateway
	Transport http.RoundTripper
	Journal   bool // see runner.Traits.Journals
}

// withModel gives a program that is about to start its way to the model. Close e.model once the program has ended.
func (e Exec) withModel() Exec {
	if e.env.Model == nil {
		return e
	}

	e = e.reaching(e.Model.Gateway)
	e.model = e.Model.Gateway.OpenModel()
	e.token = secret.Hide(e.model.Token)
	e.env.Vars = append(slices.Clip(e.env.Vars), e.env.Model.Env("http://"+e.Model.Gateway.Addr(), e.model.Token)...)

	return e
}

// serveModel answers the program's requests during one run. Defer end with the run's results: it waits for the requests
// under way, and turns the run into a wait if a cap has refused one. Whatever the program has made of that refusal is no reply.
func (e Exec) serveModel(ctx context.Context, req runner.Request, calls *programCalls) (end func(*runner.Reply, *error)) {
	if e.model == nil {
		return func(*runner.Reply, *error) {}
	}

	m := &modelTurn{programCalls: calls, recorder: steps.From(ctx), meter: meter.From(ctx)}
	notes := &egress.Refusals{Hide: subprocess.Hide{e.env.Hide, e.token}, Report: func(what, _ string) { e.wrote(req)("tenure: the model proxy "+what, false) }}
	cfg := *e.env.Model
	cfg.Room = m.meter.Room()
	proxy := modelproxy.New(ctx, cfg, modelproxy.Deps{
		Transport: e.Model.Transport, Turn: m, Record: m.record,
		Store:   func(budget.Count) error { return nil }, // the meter has each step's
		Refused: func(path, why string) { notes.Add("refused a request for "+path+": "+why, "") },
		Changed: func(how string) { notes.Add(how, "") },
	})
	stop := e.model.Serve(proxy)

	return func(reply *runner.Reply, err *error) {
		stop()
		if m.refused.Load() && !calls.Suspended() {
			*reply = runner.Reply{}
			*err = cmp.Or(*err, calls.blame(nil)) // an error is blamed already
		}
		if calls.AwaitsJob() { // the program needs them when it goes on, so only ctx ends the wait
			proxy.Close(e.limit())
		} else {
			proxy.Close(modelproxy.AnswerGrace)
		}
	}
}

// modelTurn implements modelproxy.Turn.
type modelTurn struct {
	*programCalls
	recorder *steps.Recorder
	meter    *meter.Attempt

	stepping sync.Mutex  // the meter admits an attempt's steps one at a time
	refused  atomic.Bool // a request, for lack of room
}

func (m *modelTurn) Replay(question string) (answer []byte, found bool) {
	s, found := m.journal.Replay(question)
	if !found {
		m.journal.Trust() // else each attempt during an outage of the provider would drop one more answer
		return nil, false
	}
	answer, err := journal.Unpack(s.Body)

	return answer, err == nil
}

func (m *modelTurn) Admit(ctx context.Context) error {
	m.journal.AwaitAnswers(ctx)

	m.stepping.Lock()
	defer m.stepping.Unlock()
	err := m.meter.Step(ctx)
	if ctx.Err() == nil && m.noteCap(err) {
		m.refused.Store(true)
	}
	if err != nil {
		return err
	}

	return m.FenceOfTenure()
}

// record charges an answer, and keeps it. The program gets the answer's end only afterwards, so its next request meets the charge.
func (m *modelTurn) record(s modelproxy.Step) {
	m.meter.Proxied(s.Usage)
	if len(s.Called) > 0 {
		s.Input, _ = json.Marshal(s.Called) // the inputs are JSON
	}

	if m.journal == nil || s.Question == "" {
		m.recorder.Add(s.TurnStep)
		return
	}

	// The record cannot remove a secret from a packed answer, and an answer without its secret would be another.
	s.Final = s.Sent == nil || m.recorder.HasSecret(s.Assembled)
	if !s.Final {
		s.Body = journal.Pack(s.Sent)
	}
	m.journal.Record(s.Question, s.TurnStep)
}
