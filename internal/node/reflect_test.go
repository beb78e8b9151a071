package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// learner keeps a note when its seat looks back, and does nothing else.
type learner struct{}

func (learner) Traits() runner.Traits { return runner.Traits{} }

func (learner) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	reply := runner.Reply{JSON: json.RawMessage(`{}`)}
	if req.Events[0].Type != events.ReflectionDue {
		return reply, nil
	}
	if _, err := calls.Call(ctx, "1", "send", json.RawMessage(`{"to":"writer"}`)); err == nil {
		return reply, nil // it could reach outside, and learns nothing
	}
	_, err := calls.Call(ctx, "2", "remember", json.RawMessage(`{"text":"Ada likes short answers."}`))
	return reply, err
}

// scriptedModel is a language model that says these messages, one after the other.
type scriptedModel struct {
	says  []string
	asked []string // the questions
}

func (l *scriptedModel) RoundTrip(r *http.Request) (*http.Response, error) {
	question, err := io.ReadAll(r.Body)
	if err != nil || len(l.says) == len(l.asked) {
		return nil, errors.Join(err, errors.New("it has nothing more to say"))
	}
	message := l.says[len(l.asked)]
	l.asked = append(l.asked, string(question))
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(`{"choices":[{"message":` + message + `}]}`))}, nil
}

func (l *scriptedModel) chat() *llm.Chat {
	return &llm.Chat{Endpoint: llm.Endpoint{URL: "https://models.acme.example/v1/chat/completions", Model: "m", Client: http.Client{Transport: l}}}
}

func calls(tool, args string) string {
	return fmt.Sprintf(`{"tool_calls":[{"id":"1","function":{"name":%q,"arguments":%q}}]}`, tool, args)
}

// TestModelHoldsASeat: a seat whose runner is a language model reads its mail with what the company tells
// it to do, and passes work on to another seat.
func TestModelHoldsASeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		model := &scriptedModel{says: []string{calls("send", `{"to":"writer","data":{"text":"Please answer Ada."}}`), `{"content":"Passed on to writer."}`}}
		doc := []byte("company: {name: Acme}\nroles:\n  - {handle: triage, runner: {model: {prompt: Pass each question on., name: small}}}\n  - {handle: writer, runner: {echo: {}}}\n")
		a := boot(t, f, "a", doc, func(g *node.Given) { g.Chat, g.Runner = model.chat(), nil })
		awaitShares(t, time.Minute, []*hosted{a}, 2)
		if _, err := f.Op.Send(t.Context(), events.Mail{Handle: "triage", Mailbox: events.Inbox, ID: "e1", Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`"Where is the boat?"`)}); err != nil {
			t.Fatal(err)
		}
		f.Advance(30 * time.Second)
		replies := map[string]string{}
		for _, r := range f.History(events.StreamWork) {
			if e, is := r.Event.(events.TurnCompleted); is {
				replies[e.Handle] = string(e.Reply)
			}
		}
		if replies["triage"] != `{"text":"Passed on to writer."}` || replies["writer"] != `{"echo":{"text":"Please answer Ada."}}` {
			t.Errorf("the turns answered %q", replies)
		}
		if len(model.asked) < 1 || !strings.Contains(model.asked[0], "Pass each question on.") || !strings.Contains(model.asked[0], "Where is the boat?") || !strings.Contains(model.asked[0], `"model":"small"`) {
			t.Errorf("the model was asked %q", model.asked)
		}
	})
}

// TestM9ModelLearnsFromTurns: a node with a language model has that look back for the seats whose own
// agents do not. It is shown the turn and can keep what it learns; it can neither send mail nor forget.
func TestM9ModelLearnsFromTurns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		model := &scriptedModel{says: []string{calls("remember", `{"text":"Ada likes short answers."}`), `{"content":"I kept a note."}`}}
		doc := []byte("company: {name: Acme}\nroles:\n  - {handle: writer, runner: {exec: [agent]}}\n")
		a := boot(t, f, "a", doc, func(g *node.Given) {
			g.Runner = func(company.Role) runner.Runner { return learner{} }
			g.Chat = model.chat()
		})
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		if _, err := f.Op.Send(t.Context(), events.Mail{Handle: "writer", Mailbox: events.Inbox, ID: "e1", Type: events.TaskAssigned, Time: time.Now(), Sender: "ada", Data: []byte(`"Shorter, please."`)}); err != nil {
			t.Fatal(err)
		}
		f.Advance(2 * time.Minute)
		q := knowledge.Inquiry{Want: knowledge.WantRows, Kinds: []events.MemoryKind{events.KindNote}}
		got, err := asksFor(t, a, "writer", q)
		if err != nil || texts(got) != "Ada likes short answers." {
			t.Errorf("it learned %q, %v", texts(got), err)
		}
		if len(model.asked) != 2 || !strings.Contains(model.asked[0], "Shorter, please.") {
			t.Fatalf("the model was asked %q", model.asked)
		}
		for _, name := range []string{`"name":"send"`, `"name":"forget"`} {
			if strings.Contains(model.asked[0], name) {
				t.Errorf("the model is offered a tool with %s", name)
			}
		}
	})
}

// slow is a language model that never answers.
type slow struct{}

func (slow) RoundTrip(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, context.Cause(r.Context())
}

// TestM9ModelMakesWay: the node's model acts nowhere outside, even if it looks back for a program that does.
// Mail ends its look back, which comes again.
func TestM9ModelMakesWay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		doc := []byte("company: {name: Acme}\nroles:\n  - {handle: writer, runner: {exec: [agent], acts_outside: true}}\n")
		a := boot(t, f, "a", doc, func(g *node.Given) {
			g.Runner = func(company.Role) runner.Runner { return learner{} }
			g.Chat = (&scriptedModel{}).chat()
			g.Chat.Client.Transport = slow{}
		})
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		for _, id := range []string{"e1", "e2"} {
			if _, err := f.Op.Send(t.Context(), events.Mail{Handle: "writer", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{}`)}); err != nil {
				t.Fatal(err)
			}
			f.Advance(80 * time.Second)
		}
		if a.logs.Count("msg=turn_made_way") != 1 || a.logs.Count("msg=turn_broke_after_acting") != 0 {
			t.Errorf("the look back made way %d times and broke %d times", a.logs.Count("msg=turn_made_way"), a.logs.Count("msg=turn_broke_after_acting"))
		}
	})
}

// TestM9ModelOfASeatLooksBack: a language model that holds a seat is told to look back when it is time for
// that, and not to do the seat's work again.
func TestM9ModelOfASeatLooksBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		model := &scriptedModel{says: []string{`{"content":"Fine."}`, calls("remember", `{"text":"Ada likes short answers."}`), `{"content":"I kept a note."}`}}
		doc := []byte("company: {name: Acme}\nroles:\n  - {handle: writer, runner: {model: {prompt: Answer each question.}}, learning: {by: runner}}\n")
		a := boot(t, f, "a", doc, func(g *node.Given) { g.Chat, g.Runner = model.chat(), nil })
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		if _, err := f.Op.Send(t.Context(), events.Mail{Handle: "writer", Mailbox: events.Inbox, ID: "e1", Type: events.TaskAssigned, Time: time.Now(), Sender: "ada", Data: []byte(`"Shorter, please."`)}); err != nil {
			t.Fatal(err)
		}
		f.Advance(2 * time.Minute)
		if len(model.asked) != 3 || !strings.Contains(model.asked[0], "Answer each question.") || strings.Contains(model.asked[1], "Answer each question.") || strings.Contains(model.asked[1], `"name":"send"`) {
			t.Errorf("the model was asked %q", model.asked)
		}
	})
}

// TestM9SeatLearnsFromItsTurns: a while after a turn the seat's own agent looks back at it, with the tools
// of its memory alone.
func TestM9SeatLearnsFromItsTurns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		doc := []byte("company: {name: Acme}\nroles:\n  - {handle: writer, runner: {exec: [agent]}, learning: {by: runner}}\n")
		a := boot(t, f, "a", doc, func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return learner{} } })
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		if _, err := f.Op.Send(t.Context(), events.Mail{Handle: "writer", Mailbox: events.Inbox, ID: "e1", Type: events.TaskAssigned, Time: time.Now(), Sender: "ada", Data: []byte(`"Shorter, please."`)}); err != nil {
			t.Fatal(err)
		}
		f.Advance(2 * time.Minute)
		q := knowledge.Inquiry{Want: knowledge.WantRows, Kinds: []events.MemoryKind{events.KindNote}}
		got, err := asksFor(t, a, "writer", q)
		if err != nil || texts(got) != "Ada likes short answers." {
			t.Errorf("it learned %q, %v", texts(got), err)
		}
	})
}

// busy says that each turn took five tools.
type busy struct{}

func (busy) Traits() runner.Traits { return runner.Traits{} }

func (busy) Run(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
	did := runner.Did{Tools: []string{"browse", "build", "fetch", "test", "upload"}}
	return runner.Reply{JSON: json.RawMessage(`{}`), Did: did}, nil
}

// TestRecurringWorkIsShown: without a model, people see for what a seat could have a skill.
func TestRecurringWorkIsShown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		doc := []byte("company: {name: Acme}\nroles:\n  - {handle: writer, runner: {exec: [agent]}}\n")
		a := boot(t, f, "a", doc, func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return busy{} } })
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		for _, id := range []string{"e1", "e2", "e3"} {
			if _, err := f.Op.Send(t.Context(), events.Mail{Handle: "writer", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`"Publish the release notes."`)}); err != nil {
				t.Fatal(err)
			}
			f.Advance(time.Minute)
		}
		got, err := asksFor(t, a, "writer", knowledge.Inquiry{Want: knowledge.WantRecurring, Limit: 10})
		if err != nil || len(got.Works) != 1 || len(got.Works[0].Turns) != 3 || got.Works[0].Asked != "Publish the release notes." {
			t.Errorf("got %+v, %v", got.Works, err)
		}
	})
}
