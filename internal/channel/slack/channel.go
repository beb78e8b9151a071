package slack

import (
	"context"
	"errors"
	"time"

	slackgo "github.com/slack-go/slack"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

const (
	postInterval = time.Second // in one channel
	clockMargin  = time.Hour   // by which Slack's clock may be behind a node's
)

// Traits implements channel.Channel.
func (*WebAPI) Traits() channel.Traits {
	return channel.Traits{
		Scheme: "slack", Name: "Slack", Resend: channel.LookUp, Timeout: requestTimeout,
		Advice: "check the seat's token and scopes, and that its app is in the channel",
	}
}

const directAudience = "one person, as a direct message in Slack"

// Audience implements channel.Channel.
func (*WebAPI) Audience(role company.Role, to string) string {
	switch at, ours := ParseAddress(to); {
	case !ours || role.Slack == nil:
		return ""
	case at.isDirect():
		return directAudience
	case at.TS == "":
		return "a Slack channel, where every member can read it"
	}
	return "the Slack thread that this work came from, where every member of the channel can read it"
}

// Prepare implements channel.Channel.
func (w *WebAPI) Prepare(ctx context.Context, p channel.Post) error {
	_, err := w.bot(ctx, p.Role.Slack.Token)
	return err
}

// Send implements channel.Channel.
func (w *WebAPI) Send(ctx context.Context, p channel.Post) (string, error) {
	b, err := w.bot(ctx, p.Role.Slack.Token)
	if err != nil {
		return "", channel.NotSent(err)
	}
	ts, err := b.post(ctx, p)
	return ts, classify(err)
}

// Find implements channel.Channel.
func (w *WebAPI) Find(ctx context.Context, p channel.Post) (string, error) {
	b, err := w.bot(ctx, p.Role.Slack.Token)
	if err != nil {
		return "", err
	}
	ts, err := b.search(ctx, p, p.Since.Add(-clockMargin))
	return ts, classify(err)
}

// Pace implements channel.Channel.
func (*WebAPI) Pace(to string) (string, time.Duration) {
	at, _ := ParseAddress(to)
	return at.Channel, postInterval
}

// Waking implements channel.Channel.
func (*WebAPI) Waking(mailIDs []string) string { return Waking(mailIDs) }

// InThread implements channel.Channel.
func (*WebAPI) InThread(mailID string) bool { return ChatKey(mailID) != "" }

// withStatus marks the errors whose cause an alarm can name.
func withStatus(err error) error {
	if response, ok := errors.AsType[slackgo.StatusCodeError](err); ok {
		return &health.Error{Err: err, Status: health.StatusLine(response.Code)}
	}
	if refusesToken(err) {
		return &health.Error{Err: err, Status: "its token is refused"}
	}
	return err
}

// classify marks an error for the outbox.
func classify(err error) error {
	err = withStatus(err)
	switch {
	case refusesToken(err): // an operator has a day to replace it
		return channel.NotSent(err)
	case permanent(err):
		return channel.Permanent(err)
	case notSent(err):
		return channel.RetryAfter(channel.NotSent(err), retryAfter(err))
	}
	return err
}
