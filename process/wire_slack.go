package process

import (
	"context"
	"net/http"

	"github.com/seat-tenure/tenure/internal/hook"
	"github.com/seat-tenure/tenure/internal/slack"
	"github.com/seat-tenure/tenure/turn"
)

// wireSlack shows turns their threads, and posts their replies.
func (n *Node) wireSlack(w *turn.Worker) {
	n.cachedSecrets = &hook.SecretCache{Read: n.Secrets.Get}
	api := &slack.WebAPI{URL: n.Config.Slack.URL, Transport: n.SlackTransport, Secret: n.cachedSecrets.Get}
	if api.Transport == nil {
		api.Transport = http.DefaultTransport
	}
	n.slack = &slack.Connector{
		API: api, Outbox: slack.NewOutbox(api, n.shell, n.Log), Self: n.self, Revisions: scheduledFleet{n}, Log: n.Log,
		Fence: func(handle string, epoch uint64) error { return n.host.Fence(handle, epoch) },
	}
	w.Around = append(w.Around, n.slack.ShowThread)
	w.Deliver, w.SecondKey = n.slack.Deliver, slack.ChatKey
}

// checkSlackToken fails if the seat has a Slack app whose token this node lacks.
func (n *Node) checkSlackToken(ctx context.Context, handle string) (err error) {
	c, _ := n.roster.Current()
	if role, _ := c.Role(handle); role.Slack != nil {
		_, err = n.cachedSecrets.Get(ctx, role.Slack.Token)
	}
	return err
}
