package tool_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// outbox is a Sender and a Status that notes what it is asked.
type outbox struct {
	sent []events.Mail
	fail error
}

func (o *outbox) Send(_ context.Context, m events.Mail) error {
	o.sent = append(o.sent, m)
	return o.fail
}

func (o *outbox) SeatStatus(_ context.Context, handle string) (any, error) {
	return map[string]string{"seat": handle}, o.fail
}

func (o *outbox) tools() []tool.Tool {
	return []tool.Tool{tool.Send(o.Send), tool.Ask(o.Send), tool.SeatStatus(o.SeatStatus)}
}

func request() tool.Run { return tool.Run{Seat: "writer", Epoch: 7, WorkKey: "k1"} }

func kit(t *testing.T, run tool.Run, runID string, o *outbox) *tool.Kit {
	t.Helper()
	run.ID = runID
	kit, err := tool.NewKit(run, o.tools())
	if err != nil {
		t.Fatal(err)
	}
	return kit
}

func mustCall(t *testing.T, kit *tool.Kit, name, args string) string {
	t.Helper()
	value, err := kit.Call(t.Context(), name, json.RawMessage(args))
	if err != nil {
		t.Fatalf("%s %s: %v", name, args, err)
	}
	return string(value)
}

// send fills in what is left out, names its sender and returns the event id.
func TestSendMakesMail(t *testing.T) {
	o := &outbox{}
	calls := kit(t, request(), "", o)
	first := mustCall(t, calls, "send", `{"to":"cto"}`)
	mustCall(t, calls, "send", `{"to":"cto","type":"a2a_request","data":{"q":1},"conversation":"c9"}`)
	m := o.sent[0]
	if m.Handle != "cto" || m.Mailbox != events.Inbox || m.Type != events.A2AMessage || m.Source != "writer" || string(m.Data) != "null" {
		t.Errorf("sent %+v", m)
	}
	if first != `{"id":"`+m.ID+`"}` || len(m.ID) != 64 || m.Time.IsZero() {
		t.Errorf("got %s for %+v", first, m)
	}
	m = o.sent[1]
	if m.Type != events.A2ARequest || string(m.Data) != `{"q":1}` || m.Conversation != "c9" || m.ID == o.sent[0].ID {
		t.Errorf("sent %+v", m)
	}
	subjects, err := events.NewSubjects("crewlet")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := events.EncodeMail(subjects, m, "1"); err != nil {
		t.Errorf("the mail cannot be stored: %v", err)
	}
}

// A re-run of the work sends under the ids of the first run, so that nobody gets
// a mail twice: also when it looks around more often, on another node, in
// another tenure, and at another attempt.
func TestCase15RerunSendsUnderTheSameIDs(t *testing.T) {
	o := &outbox{}
	first := kit(t, request(), "run-1", o)
	mustCall(t, first, "send", `{"to":"cto"}`)
	mustCall(t, first, "send", `{"to":"cfo"}`)

	req := request()
	req.Epoch = 9
	second := kit(t, req, "run-2", o)
	mustCall(t, second, "seat_status", `{"seat":"cto"}`)
	mustCall(t, second, "send", `{"to":"cto"}`)
	mustCall(t, second, "seat_status", `{"seat":"cto"}`)
	mustCall(t, second, "send", `{"to":"cfo"}`)
	if o.sent[0].ID != o.sent[2].ID || o.sent[1].ID != o.sent[3].ID {
		t.Errorf("the re-run sent under other ids: %+v", o.sent)
	}
	// In another order, and beside other mail: a model does not repeat itself.
	third := kit(t, req, "run-3", o)
	mustCall(t, third, "send", `{"to":"cfo","data":{"b":1,"a":2}}`)
	mustCall(t, third, "send", `{"to":"cfo"}`)
	mustCall(t, third, "send", `{"to":"cfo"}`)
	mustCall(t, third, "send", `{"data":{"a":2,"b":1},"to":"cfo"}`)
	if o.sent[1].ID != o.sent[5].ID {
		t.Errorf("the same mail was sent under %s, want the first run's id %s", o.sent[5].ID, o.sent[1].ID)
	}
	seen := map[string]bool{}
	for _, m := range o.sent[4:] {
		seen[m.ID] = true
	}
	if len(seen) != 4 {
		t.Errorf("different mail of one turn has the same id: %+v", o.sent[4:])
	}
}

// Ids of different work never meet: another key, another seat woken by the same
// event (W1), and two turns without a key (W2).
func TestW2DifferentWorkSendsUnderDifferentIDs(t *testing.T) {
	o := &outbox{}
	send := func(req tool.Run, runID string) {
		mustCall(t, kit(t, req, runID, o), "send", `{"to":"cto"}`)
	}
	req := request()
	send(req, "run-1")
	req.Seat = "editor"
	send(req, "run-1")
	req.WorkKey = "k2"
	send(req, "run-1")
	req.WorkKey = ""
	send(req, "run-1")
	send(req, "run-2")
	seen := map[string]bool{}
	for _, m := range o.sent {
		if seen[m.ID] {
			t.Errorf("an id was used twice: %+v", o.sent)
		}
		seen[m.ID] = true
	}
	if _, err := tool.NewKit(req, o.tools()); err == nil {
		t.Error("a turn that nothing names was given tools")
	}
}

// What the arguments cannot mean is refused before anything happens, and the
// refusal says why.
func TestToolsRefuse(t *testing.T) {
	for _, c := range []struct{ tool, args, says string }{
		{"send", `{"to":"Not A Handle"}`, "is not a handle"},
		{"send", `{}`, "is not a handle"},
		{"send", `{"to":"cto","recipient":"cto"}`, `unknown field "recipient"`},
		{"send", `{"to":"cto"} {}`, "more than one"},
		{"send", `[]`, "args:"},
		{"send", `{"to":"cto","type":"chat"}`, "wakes no turn"},
		{"ask", `{"to":"writer","question":"Who?"}`, "your own seat"},
		{"ask", `{"to":"cto"}`, "question: write"},
		{"ask", `{"to":"*","question":"Who?"}`, "is not a handle"},
		{"seat_status", `{"seat":"*"}`, "is not a handle"},
		{"seat_status", `{"handle":"cto"}`, "unknown field"},
		{"rm", `{}`, `["ask" "seat_status" "send"]`},
	} {
		o := &outbox{}
		calls := kit(t, request(), "", o)
		_, err := calls.Call(t.Context(), c.tool, json.RawMessage(c.args))
		if errcode.Of(err) == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s %s: got %v, want a refusal that says %q", c.tool, c.args, err, c.says)
		}
		if len(o.sent) > 0 || calls.Reached() {
			t.Errorf("%s %s: was refused and did something", c.tool, c.args)
		}
	}
}

// A turn reached outside once a mail may have left, an unknown outcome and a
// panic included; looking at a seat never counts (B2).
func TestB2WhatReachesOutside(t *testing.T) {
	o := &outbox{}
	looked := kit(t, request(), "", o)
	mustCall(t, looked, "seat_status", `{"seat":"cto"}`)
	if looked.Reached() {
		t.Error("a look at a seat counts as having reached outside")
	}
	mustCall(t, looked, "send", `{"to":"cto"}`)
	if !looked.Reached() {
		t.Error("a sent mail does not count")
	}
	for name, c := range map[string]struct {
		fail error
		want bool
	}{
		"unknown": {events.ErrUnknown, true},
		"refused": {errcode.New(errcode.UnknownSeat, "no such seat"), false},
	} {
		calls := kit(t, request(), "", &outbox{fail: c.fail})
		_, err := calls.Call(t.Context(), "send", json.RawMessage(`{"to":"cto"}`))
		if !errors.Is(err, c.fail) {
			t.Errorf("%s: got %v", name, err)
		}
		if unheard := (*tool.UnheardError)(nil); errors.As(err, &unheard) != c.want {
			t.Errorf("%s: the record would not say that the mail may have left: %T", name, err)
		}
		if calls.Reached() != c.want {
			t.Errorf("%s: reached outside is %v, want %v", name, calls.Reached(), c.want)
		}
	}
	panicking, err := tool.NewKit(request(), []tool.Tool{tool.Send(panicSender{}.Send)})
	if err != nil {
		t.Fatal(err)
	}
	func() {
		defer func() { _ = recover() }()
		_, _ = panicking.Call(t.Context(), "send", json.RawMessage(`{"to":"cto"}`))
		t.Error("the panic was swallowed")
	}()
	if !panicking.Reached() {
		t.Error("a send that panicked does not count")
	}
}

type panicSender struct{}

func (panicSender) Send(context.Context, events.Mail) error { panic("a defect") }
