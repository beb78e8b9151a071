package slack

import (
	"context"
	"log/slog"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/hook"
	"github.com/seat-tenure/tenure/turn"
)

// Connector has the hooks through which a turn.Worker uses Slack.
type Connector struct {
	API     *WebAPI
	Company func() (company.Company, bool)
	Log     *slog.Logger
}

// ShowThread gives a turn the thread that woke it. If the turn replies, it notes what else that answers (K2).
func (c *Connector) ShowThread(ctx context.Context, t *turn.Turn, next func(context.Context) (turn.Reply, error)) (turn.Reply, error) {
	thread := c.threadOf(ctx, t)
	if thread == nil {
		return next(ctx)
	}
	t.Thread = hook.Marshal(thread)
	reply, err := next(ctx)
	if channel.ReplyText(reply.JSON) != "" {
		t.AlsoAnswered = thread.Answered()
	}
	return reply, err
}

func (c *Connector) threadOf(ctx context.Context, t *turn.Turn) *Thread {
	at, _ := ParseAddress(t.Baggage.ReplyTo)
	if at.TS == "" {
		return nil
	}
	triggers := t.Events
	if t.Resume != nil { // a new process continues the work, and has not seen the thread
		triggers = t.Resume.Events
	}
	ids := make([]string, len(triggers))
	for i, e := range triggers {
		ids[i] = e.ID
	}
	waking, _ := ParseAddress(Waking(ids))
	current, _ := c.Company()
	role, _ := current.Role(t.Seat)
	if role.Slack == nil || waking.TS == "" {
		return nil
	}
	thread, err := c.API.Thread(ctx, role.Slack.Token, at, waking.TS)
	if err != nil && ctx.Err() == nil {
		c.Log.Warn("chat_thread_unread", "seat", t.Seat, "thread", at.String(), "err", err,
			"do", "check the app's history scopes, and that it is in the channel; the turn runs without the thread")
	}
	return thread
}
