package slack

import (
	"context"
	"errors"
	"log/slog"
	"net/url"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	workingEmoji = "eyes"
	maxSigns     = 256 // on a node; further turns show none
	signRetries  = 3
)

// Connector has the hook through which a turn.Worker uses Slack.
type Connector struct {
	api     *WebAPI
	company func() (company.Company, bool)
	log     *slog.Logger
	warning rate.Sometimes
	signs   chan sign
}

// A sign shows that a turn works on a message.
type sign struct {
	seat, token string
	on          Address
	over        <-chan struct{}
}

// NewConnector returns a connector. The caller must call Run.
func NewConnector(api *WebAPI, current func() (company.Company, bool), log *slog.Logger) *Connector {
	return &Connector{api: api, company: current, log: log, warning: rate.Sometimes{Interval: time.Hour}, signs: make(chan sign, maxSigns)}
}

// ShowThread gives a turn the thread that woke it, and shows there that the seat is working. If the turn replies, it
// notes what else that answers (K2).
func (c *Connector) ShowThread(ctx context.Context, t *turn.Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) {
	at, ours := ParseAddress(t.Baggage.ReplyTo)
	if !ours {
		return next(ctx)
	}
	current, _ := c.company()
	role, _ := current.Role(t.Seat)
	waking := wakingOf(t)
	if role.Slack == nil || waking.TS == "" || at.TS == "" && !at.isDirect() {
		return next(ctx)
	}
	over := make(chan struct{})
	defer close(over)
	select {
	case c.signs <- sign{t.Seat, role.Slack.Token, waking, over}:
	default:
	}
	thread, err := c.api.Thread(ctx, role.Slack.Token, at, waking.TS)
	if err != nil {
		if ctx.Err() == nil {
			c.log.Warn("chat_thread_unread", "seat", t.Seat, "thread", at.String(), "err", err,
				"do", "check the app's history scopes, and that it is in the channel; the turn runs without the thread")
		}
		return next(ctx)
	}
	t.Thread = hook.Marshal(thread)
	reply, err := next(ctx)
	if text, _ := outcome.Text(reply.JSON); text != "" {
		apart := current.UsesRequester() // then the message of another sender needs a turn of its own
		t.AlsoAnswered = thread.Answered(func(sender string) bool { return !apart || sender == t.Baggage.Requester.Sender })
	}
	return reply, err
}

func wakingOf(t *turn.Turn) Address {
	triggers := t.Events
	if t.Resume != nil { // a new process continues the work, and has not seen the thread
		triggers = t.Resume.Events
	}
	ids := make([]string, len(triggers))
	for i, e := range triggers {
		ids[i] = e.ID
	}
	waking, _ := ParseAddress(Waking(ids))
	return waking
}

// Run shows the signs until ctx ends. No turn waits for them.
func (c *Connector) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	slots := make(chan struct{}, maxSigns)
	for {
		select {
		case <-ctx.Done():
			return nil
		case s := <-c.signs:
			select {
			case slots <- struct{}{}:
				running.Go(func() { c.show(ctx, s); <-slots })
			default:
			}
		}
	}
}

// show adds a reaction, and removes it when the turn is over. So it also removes one that a dead node left.
func (c *Connector) show(ctx context.Context, s sign) {
	b, err := c.api.bot(ctx, s.token)
	if err != nil {
		return
	}
	form := url.Values{"channel": {s.on.Channel}, "timestamp": {s.on.TS}, "name": {workingEmoji}}
	if err := b.call(ctx, "reactions.add", form, nil); permanent(err) && codeOf(err) != "already_reacted" {
		c.warning.Do(func() {
			c.log.Warn("chat_sign_failed", "seat", s.seat, "err", err, "do", "give the app the scope reactions:write, and install it again")
		})
		return
	}
	select {
	case <-s.over:
	case <-ctx.Done():
	}
	for range signRetries {
		err := b.call(ctx, "reactions.remove", form, nil)
		if err == nil || permanent(err) || errors.Is(err, context.Canceled) || !retry.Sleep(ctx, max(retryAfter(err), time.Second)) {
			return
		}
	}
}
