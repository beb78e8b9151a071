package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/turn"
)

// recorder is a seat's memory that has the calls of earlier attempts.
type recorder struct {
	calls []tool.Past
}

func (r *recorder) Open(t *turn.Turn) {
	for _, c := range r.calls {
		if c.Outcome != events.CallRefused {
			t.Before = append(t.Before, c)
		}
	}
}

func (r *recorder) Record(context.Context, commands.Tenure, turn.Turn, events.TurnCompleted) error {
	return nil
}

func (r *recorder) Calling(_ context.Context, t *turn.Turn, c events.OutsideCall, _ bool) (events.OutsideCall, error) {
	if of := c.Repeats; of != nil { // this mail takes the call of its batch for its own
		r.calls = slices.DeleteFunc(r.calls, func(p tool.Past) bool { return p.Work == of.WorkKey && p.Nth == of.Nth })
		r.calls = append(r.calls, tool.Past{})
		return c, nil
	}

	r.calls = append(r.calls, tool.Past{
		Tool: c.Tool, Same: c.Same, Outcome: events.CallUnknown, Scope: t.Caller().Scope(), Work: t.WorkKey, Nth: c.Number, Mail: c.EventIDs,
	})

	return c, nil
}

func (r *recorder) Called(_ context.Context, _ *turn.Turn, c events.CallReturned) {
	last := &r.calls[len(r.calls)-1]
	last.Outcome, last.Value = c.Outcome, c.Value
}

func (r *recorder) Returned(ctx context.Context, _ commands.Tenure, t *turn.Turn, c events.CallReturned) {
	r.Called(ctx, t, c)
}

func (*recorder) Unreturned(context.Context, commands.Tenure, string, []string) []turn.FormerCall {
	return nil
}

// TestW1MailOfABatch: a role has turns run again that broke after they sent mail. The next attempt may be about
// fewer messages, or more, and so is other work with other ids. The receiver gets the mail again only if it may be
// about another message.
func TestW1MailOfABatch(t *testing.T) {
	for name, c := range map[string]struct {
		each  bool // the agent sends one mail for each message, not one for all
		joins bool // newer mail of the conversation comes while another turn keeps the next attempt waiting
		fails int
		turns []string
		sent  int
	}{
		"messages that run singly after two failures": {false, false, 2, []string{"e1+e2", "e1+e2", "e1", "e2"}, 2},
		"the same, with mail for each":                {true, false, 2, []string{"e1+e2", "e1+e2", "e1", "e2"}, 2},
		"newer mail that joins the next attempt":      {false, true, 1, []string{"e1+e2", "other", "e1+e2+e3"}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, a := fleetOf(t), &agent{again: true}
				mail := func(id, conversation string) {
					m := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Conversation: conversation, Data: json.RawMessage(`{}`)}
					if _, err := f.Op.Send(t.Context(), m); err != nil {
						t.Error(err)
					}
				}
				mail("e1", "c")
				mail("e2", "c")
				fails := c.fails
				a.set(func(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
					if req.Events[0].ID == "other" {
						<-time.After(5 * time.Second)
						mail("e3", "c")
						return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
					}
					for i := range req.Events {
						if _, err := calls.Call(ctx, strconv.Itoa(i), tool.NameSend, json.RawMessage(`{"to":"ops"}`)); err != nil {
							t.Error(err)
						}
						if !c.each {
							break
						}
					}
					if fails--; fails < 0 {
						return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
					}
					if c.joins {
						mail("other", "")
					}

					return runner.Reply{}, errors.New("broke")
				})
				sit(t, f, a, func(w *turn.Worker) { w.Memory = &recorder{} })
				f.Advance(time.Minute)
				if got := a.turns(); !slices.Equal(got, c.turns) {
					t.Errorf("ran %q, want %q", got, c.turns)
				}
				ids := map[string]bool{}
				for _, m := range mailAt(t, f, "ops") {
					ids[m.ID] = true
				}
				if len(ids) != c.sent {
					t.Errorf("ops got mail under %d ids, want %d", len(ids), c.sent)
				}
			})
		})
	}
}

// afterBreak runs a turn that breaks after a call, and tells what the same call does in the next attempt.
func afterBreak(t *testing.T, of tool.Tool, made *int, again bool) (what string) {
	synctest.Test(t, func(t *testing.T) {
		what = "gives up"
		f, a := fleetOf(t), &agent{again: again}
		a.set(func(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
			value, err := calls.Call(ctx, "1", of.Name, json.RawMessage(`{}`))
			switch {
			case req.Attempt == 1:
				return runner.Reply{}, errors.New("broke")
			case *made == 2:
				what = "repeats"
			case err == nil && strings.Contains(string(value), "done"):
				what = "replays"
			case errcode.Of(err) != nil && strings.Contains(err.Error(), "may repeat an earlier call"):
				what = "reports"
			}
			return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
		})
		sit(t, f, a, func(w *turn.Worker) {
			w.Memory, w.Tools = &recorder{}, func(context.Context, string) []tool.Tool { return []tool.Tool{of} }
		})
		send(t, f, "e1")
		f.Advance(time.Minute)
	})
	return what
}

// TestBrokenAfterEachCall is the table of B1 and B2: of a turn that broke after a call, what becomes of the same call.
// It depends on whose tool it is, how it is annotated and how the call ended. In each pair, the second is for roles that
// have such turns run again. Our own tools that reach outside have no second effect if they are called again.
func TestBrokenAfterEachCall(t *testing.T) {
	const again, never = "repeats/repeats", "gives up/gives up"
	outcomes := []string{"answer", "error", "time-out", "panic", "refusal"}
	reads := []string{again, again, again, never, again}
	ours := []string{"gives up/repeats", "gives up/repeats", "gives up/repeats", never, again}
	acts := []string{"gives up/replays", "gives up/repeats", "gives up/reports", never, again}
	for name, c := range map[string]struct {
		hints string // of a server's tool
		open  bool   // ours is annotated as open-world
		want  []string
	}{
		"our tool":                               {"", false, reads},
		"our tool, open-world":                   {"", true, ours},
		"a server's tool":                        {`{}`, false, acts},
		"a server's tool, readOnlyHint false":    {`{"readOnlyHint":false}`, false, acts},
		"a server's tool, readOnlyHint true":     {`{"readOnlyHint":true}`, false, reads},
		"a server's tool with other annotations": {`{"idempotentHint":true,"openWorldHint":false}`, false, acts},
	} {
		for i, outcome := range outcomes {
			t.Run(name+"/"+outcome, func(t *testing.T) {
				var got []string
				for _, again := range []bool{false, true} {
					made := 0
					does := func() (json.RawMessage, error) {
						made++
						switch outcome {
						case "error":
							return nil, errors.New("sold out")
						case "time-out":
							return nil, &tool.UnheardError{Err: context.DeadlineExceeded}
						case "panic":
							panic("a defect")
						case "refusal":
							return nil, errcode.New(errcode.BadArguments, "no such thing")
						}
						return json.RawMessage(`{"content":[{"type":"text","text":"done"}]}`), nil
					}
					of := tool.New("order", "Orders.", c.open, func(context.Context, tool.Call, struct{}) (any, error) { return does() })
					of.Once = c.open
					if c.hints != "" {
						of = tool.OfServer(tool.Tool{Name: "order", Hints: json.RawMessage(c.hints), Outside: tool.Acts(json.RawMessage(c.hints))},
							func(context.Context, json.RawMessage) (json.RawMessage, error) { return does() })
					}
					got = append(got, afterBreak(t, of, &made, again))
				}
				if got := strings.Join(got, "/"); got != c.want[i] {
					t.Errorf("got %s, want %s", got, c.want[i])
				}
			})
		}
	}
}
