package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/turn"
)

// question is mail with which ops asks dev.
func question(id string) events.Mail {
	return events.Mail{
		Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.A2ARequest, Time: time.Now(), Conversation: "launch", Source: "ops",
		Data: json.RawMessage(`{"question":"Which day?"}`), Questions: events.Questions{Asked: 1, Owed: []events.OpenQuestion{{ID: "q0", From: "dev"}}},
	}
}

// mailAt reads all mail that a seat was sent.
func mailAt(t *testing.T, f *seattest.Fleet, handle string) (all []events.Mail) {
	t.Helper()
	for seq := uint64(1); ; seq++ {
		msg, err := f.Conn.Stream(events.StreamMail).Next(t.Context(), f.Subjects.Mail(handle, events.Inbox), seq)
		if errors.Is(err, events.ErrNotFound) {
			return all
		}
		m, unread := events.DecodeMail(f.Subjects, msg)
		if err != nil || unread != nil {
			t.Fatal(err, unread)
		}
		all, seq = append(all, m), msg.Seq
	}
}

// TestEveryQuestionIsAnswered: the seat that asked gets the reply of the turn, or why there will be none, in
// its conversation and with what it was asked itself (K6).
func TestEveryQuestionIsAnswered(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(ctx context.Context, calls runner.Calls) (runner.Reply, error)
		says string
	}{
		"done": {func(context.Context, runner.Calls) (runner.Reply, error) {
			return runner.Reply{JSON: []byte(`{"day":"Monday"}`)}, nil
		}, `{"question":"Which day?","reply":{"day":"Monday"}}`},
		"with a long reply": {func(context.Context, runner.Calls) (runner.Reply, error) {
			return runner.Reply{JSON: slices.Concat([]byte(`"`), slices.Repeat([]byte("x"), 700_000), []byte(`"`))}, nil
		}, `{"question":"Which day?","failed":"the reply of 700002 bytes is too long for mail"}`},
		"panicked": {func(context.Context, runner.Calls) (runner.Reply, error) { panic("boom") },
			`{"question":"Which day?","failed":"the turn panicked: boom"}`},
		"broke after it acted": {func(ctx context.Context, calls runner.Calls) (runner.Reply, error) {
			_, err := calls.Call(ctx, "1", tool.NameSend, json.RawMessage(`{"to":"qa"}`))
			return runner.Reply{}, errors.Join(err, errors.New("no calendar"))
		}, `{"question":"Which day?","failed":"no calendar"}`},
		"stopped by a person": {func(context.Context, runner.Calls) (runner.Reply, error) {
			return runner.Reply{}, runner.ErrStoppedByPerson
		},
			`{"question":"Which day?","failed":"stopped by a person"}`},
		"set aside": {func(context.Context, runner.Calls) (runner.Reply, error) { return runner.Reply{}, errors.New("no") },
			`{"question":"Which day?","failed":"25 turns were started on it and none completed"}`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, a := fleetOf(t), &agent{}
				a.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
					return c.do(ctx, calls)
				})
				sit(t, f, a)
				for range 2 { // the second is no new question
					if _, err := f.Op.Send(t.Context(), question("q1")); err != nil {
						t.Fatal(err)
					}
				}
				f.Advance(8 * time.Hour)
				got := mailAt(t, f, "ops")
				if len(got) == 2 && name == "set aside" && got[0].ID == got[1].ID {
					got = got[:1] // each copy was set aside, and the ledger of ops drops the second answer
				}
				if len(got) != 1 || string(got[0].Data) != c.says || got[0].Type != events.A2AMessage || got[0].Conversation != "launch" || got[0].Source != "dev" ||
					len(got[0].Questions.Owed) != 1 || got[0].Questions.Owed[0].ID != "q0" {
					t.Errorf("ops got %+v, want one that says %s", got, c.says)
				}
			})
		})
	}
}

// TestAnswerOutlastsABusyBroker: the seat that asked gets its answer although the broker had no room for it at first.
func TestAnswerOutlastsABusyBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, tries := fleetOf(t), &agent{}, 0
		sit(t, f, a, func(w *turn.Worker) {
			send := w.Send
			w.Send = func(ctx context.Context, m events.Mail) error {
				if tries++; tries < 4 {
					return fmt.Errorf("mail to %s: %w", m.Handle, events.ErrBusy)
				}
				return send(ctx, m)
			}
		})
		if _, err := f.Op.Send(t.Context(), question("q1")); err != nil {
			t.Fatal(err)
		}
		f.Advance(time.Minute)
		if got := mailAt(t, f, "ops"); len(got) != 1 {
			t.Errorf("after %d tries, ops got %+v", tries, got)
		}
	})
}

// TestSuccessorAnswers: given a turn that was done, or broke after it acted, when MAIL takes no answer before the seat
// is let go, then the successor sends that answer, and runs nothing.
func TestSuccessorAnswers(t *testing.T) {
	for name, c := range map[string]struct {
		reply runner.Reply
		err   error
		says  string
	}{
		"done":                 {reply: runner.Reply{JSON: []byte(`{"day":"Monday"}`)}, says: `{"question":"Which day?","reply":{"day":"Monday"}}`},
		"broke after it acted": {err: errors.New("no calendar"), says: `{"question":"Which day?","failed":"no calendar"}`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, a := fleetOf(t), &agent{acts: true}
				a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) { return c.reply, c.err })
				d := sit(t, f, a, func(w *turn.Worker) {
					w.Send = func(context.Context, events.Mail) error { return events.ErrUnavailable }
				})
				if _, err := f.Op.Send(t.Context(), question("q1")); err != nil {
					t.Fatal(err)
				}
				f.Advance(5 * time.Second)
				d.detach(false)
				next := sit(t, f, &agent{acts: true})
				f.Advance(time.Minute)
				if got := mailAt(t, f, "ops"); len(got) != 1 || string(got[0].Data) != c.says {
					t.Errorf("ops got %+v, want one that says %s", got, c.says)
				}
				if ran := next.agent.ids(); len(ran) > 0 || len(cursor(t, f).Open) > 0 {
					t.Errorf("the successor ran %q, and open are %+v", ran, cursor(t, f).Open)
				}
			})
		})
	}
}

// TestAnswerToARemovedSeat: if the seat that asked is removed, the seat that waits for its answer hears that there will be none.
func TestAnswerToARemovedSeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		sit(t, f, a, func(w *turn.Worker) {
			send := w.Send
			w.Send = func(ctx context.Context, m events.Mail) error {
				if m.Handle == "ops" {
					return errcode.New(errcode.UnknownSeat, "the company has no seat %q", m.Handle)
				}
				return send(ctx, m)
			}
		})
		q := question("q1")
		q.Questions.Owed[0].From = "qa"
		if _, err := f.Op.Send(t.Context(), q); err != nil {
			t.Fatal(err)
		}
		f.Advance(time.Minute)
		if got := mailAt(t, f, "qa"); len(got) != 1 || got[0].Source != "ops" || string(got[0].Data) != `{"failed":"the company removed the seat ops before it answered"}` {
			t.Errorf("qa got %+v", got)
		}
	})
}

// TestAskEndedTheTurnBefore: if a node dies after its agent has asked, the next attempt ends with the same question. The
// seat that waits gets its answer, and not that there was a question.
func TestAskEndedTheTurnBefore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		d := &diary{before: []tool.Past{
			{Tool: tool.NameAsk, Outcome: events.CallFailed, Why: "no such seat"},
			{Tool: tool.NameAsk, Outcome: events.CallMade, Args: json.RawMessage(`{"to":"qa"}`), Value: json.RawMessage(`{"id":"q2","next":"Stop now"}`)},
		}}
		sit(t, f, a, func(w *turn.Worker) { w.Memory = d })
		if _, err := f.Op.Send(t.Context(), question("q1")); err != nil {
			t.Fatal(err)
		}
		f.Advance(time.Minute)
		if done, _ := completed(t, f, "q1"); done.Outcome != events.OutcomeDone || string(done.Reply) != `{"asked":{"to":"qa"}}` {
			t.Errorf("recorded as %s with %s", done.Outcome, done.Reply)
		}
		if got := mailAt(t, f, "ops"); len(got) > 0 || len(a.ids()) > 0 {
			t.Errorf("the agent ran %d times, and ops got %+v", len(a.ids()), got)
		}
	})
}

// TestAskEndsTheTurn: a question ends its turn, and what the agent does after it has no effect. It asks once, and
// what it was asked waits for the answer.
func TestAskEndsTheTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		a.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
			if _, err := calls.Call(ctx, "1", tool.NameAsk, json.RawMessage(`{"to":"dev","question":"Me?"}`)); err == nil || calls.Fence() != nil {
				t.Errorf("it asked itself: %v", err)
			}
			if _, err := calls.Call(ctx, "2", tool.NameAsk, json.RawMessage(`{"to":"qa","question":"Is it ready?"}`)); err != nil {
				t.Error(err)
			}
			if _, err := calls.Call(ctx, "3", tool.NameAsk, json.RawMessage(`{"to":"qa","question":"Sure?"}`)); err == nil || calls.Fence() == nil {
				t.Errorf("it may go on: %v", err)
			}
			if _, err := calls.Call(ctx, "4", tool.NameSend, json.RawMessage(`{"to":"ops"}`)); err == nil {
				t.Error("it writes mail in a turn that is over")
			}

			return runner.Reply{}, errors.New("interrupted")
		})
		sit(t, f, a)
		if _, err := f.Op.Send(t.Context(), question("q1")); err != nil {
			t.Fatal(err)
		}
		f.Advance(time.Minute)
		if done, _ := completed(t, f, "q1"); done.Outcome != events.OutcomeDone || string(done.Reply) != `{"asked":{"to":"qa","question":"Is it ready?"}}` {
			t.Errorf("recorded as %s with %s", done.Outcome, done.Reply)
		}
		if got := mailAt(t, f, "ops"); len(got) > 0 {
			t.Errorf("ops has an answer already: %+v", got)
		}
		got := mailAt(t, f, "qa")
		if len(got) != 1 || got[0].Conversation != "launch" || len(got[0].Questions.Owed) != 1 || got[0].Questions.Owed[0].From != "ops" || got[0].Questions.Asked != 2 {
			t.Errorf("qa was asked %+v", got)
		}
	})
}
