package turn_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/turn"
)

func filtersRude() responder {
	return func(_ context.Context, request string) *http.Response {
		if strings.Contains(request, "rude") {
			return runnertest.Response(http.StatusBadRequest, `{"error":{"code":"content_filter"}}`)
		}
		return nil
	}
}

func TestDeclinedMailFailsAtOnce(t *testing.T) {
	atBothWidths(t, filtersRude, func(h *helpdesk) {
		h.write("a.1", "rude")
		h.expect(time.Second, events.OutcomeFailed, "a.1")
		h.f.Advance(time.Minute)
		if n := h.asked("rude"); n != 1 || len(cursor(h.t, h.f).Open) > 0 {
			h.t.Errorf("it was asked %d times, and %+v is open", n, cursor(h.t, h.f).Open)
		}
	})
}

// rejectsFailed is a memory that must get no episode of a failed turn.
type rejectsFailed struct {
	*diary
	t *testing.T
}

func (rejectsFailed) Open(*turn.Turn) {}

func (m rejectsFailed) Record(_ context.Context, _ commands.Tenure, _ turn.Turn, c events.TurnCompleted) error {
	if c.Outcome == events.OutcomeFailed {
		m.t.Errorf("%q is remembered, so that later turns would be declined too", c.EventIDs)
	}
	return nil
}

func TestOnlyTheDeclinedMailOfABatchFails(t *testing.T) {
	atBothWidths(t, filtersRude, func(h *helpdesk) {
		for _, mail := range [][2]string{{"a.0", "Hello"}, {"a.1", "first"}, {"a.2", "rude"}, {"a.3", "last"}} {
			h.write(mail[0], mail[1])
		}
		h.expect(10*time.Second, events.OutcomeDone, "a.1", "a.3")
		h.expect(0, events.OutcomeFailed, "a.2")
		if h.asked("first") == 1 {
			h.t.Error("the mail was never in a batch")
		}
	}, func(w *turn.Worker) { w.Memory = rejectsFailed{&diary{}, t} })
}

// TestStoppedWorkIsNotRepeated: also a batch is asked only once, if the provider forbids a repeat.
func TestStoppedWorkIsNotRepeated(t *testing.T) {
	stops := func() responder {
		return func(_ context.Context, request string) *http.Response {
			if strings.Contains(request, "rogue") {
				return runnertest.Response(http.StatusForbidden, `{"error":{"code":"misalignment_policy_violation"}}`)
			}
			return nil
		}
	}
	atBothWidths(t, stops, func(h *helpdesk) {
		for _, mail := range [][2]string{{"a.0", "Hello"}, {"a.1", "first"}, {"a.2", "rogue"}} {
			h.write(mail[0], mail[1])
		}
		h.expect(time.Minute, events.OutcomeFailed, "a.1", "a.2")
		if n := h.asked("rogue"); n != 1 {
			h.t.Errorf("it was asked %d times", n)
		}
	})
}

func TestDeclinedReflectionIsTriedAgain(t *testing.T) {
	if _, final := turn.Decline(&turn.Turn{}, events.Mail{Type: events.ReflectionDue}); final {
		t.Error("the refusal is final")
	}
}

func TestOnlyTheMemoryOfADeclinedTurnLosesItsMail(t *testing.T) {
	tn := &turn.Turn{Request: runner.Request{Events: []runner.TriggerEvent{{Data: []byte(`"rude"`)}}}}
	turn.Decline(tn, events.Mail{})
	if string(tn.Events[0].Data) != `"rude"` {
		t.Errorf("the turn has the mail %s", tn.Events[0].Data)
	}
}

// keepsMail is a memory in which each turn has made an outside call before. It passes on the mail that it is to remember.
type keepsMail struct {
	*diary
	mail chan string
}

func (keepsMail) Open(t *turn.Turn) { t.Before = []tool.Past{{Tool: "send"}} }

func (m keepsMail) Record(_ context.Context, _ commands.Tenure, t turn.Turn, _ events.TurnCompleted) error {
	m.mail <- string(t.Events[0].Data)
	return nil
}

func TestDeclinedTurnIsRememberedWithoutItsMail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		memory := keepsMail{diary: &diary{}, mail: make(chan string, 2)}
		h := openHelpdesk(t, 1, filtersRude(), []func(*turn.Worker){func(w *turn.Worker) { w.Memory = memory }})
		h.write("a.1", "rude")
		h.write("b.1", "polite")
		h.expect(time.Second, events.OutcomeFailed, "a.1")
		if declined, other := <-memory.mail, <-memory.mail; strings.Contains(declined, "rude") || !strings.Contains(declined, "declined") || other != `"polite"` {
			t.Errorf("it remembers %s and %s", declined, other)
		}
	})
}

func TestOnlyTheMailOfABatchWhoseReplyIsTooLongFails(t *testing.T) {
	failsAsTooLong := func(w *turn.Worker) {
		a := w.Agents.(*agent)
		model := a.do
		a.set(func(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
			reply, err := model(ctx, req, calls)
			if err != nil {
				return reply, runner.ErrTooLong
			}
			return reply, nil
		})
	}

	atBothWidths(t, filtersRude, func(h *helpdesk) {
		for _, mail := range [][2]string{{"a.0", "Hello"}, {"a.1", "first"}, {"a.2", "rude"}, {"a.3", "last"}} {
			h.write(mail[0], mail[1])
		}

		h.expect(10*time.Second, events.OutcomeDone, "a.1", "a.3")
		h.expect(0, events.OutcomeFailed, "a.2")
		if h.asked("first") == 1 {
			h.t.Error("the mail was never in a batch")
		}
	}, failsAsTooLong)
}
