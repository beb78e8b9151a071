package process

import (
	"context"
	"net/http"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/slack"
	"github.com/seat-tenure/tenure/turn"
)

// wireSlack receives Slack's events, shows turns their threads, and posts their replies.
func (n *Node) wireSlack(w *turn.Worker) module {
	api := &slack.WebAPI{URL: n.Config.Slack.URL, Transport: n.SlackTransport, Secret: n.cachedSecrets.Get}
	if api.Transport == nil {
		api.Transport = http.DefaultTransport
	}
	connector := &slack.Connector{API: api, Company: n.roster.Current, Log: n.Log}
	w.Around = append(w.Around, connector.ShowThread)
	n.channels.Add(api)
	n.checkSlack = api.Check
	return module{preflight: n.checkSlackToken, routes: map[string]hookRoute{"slack": slack.Route}}
}

// checkSlackToken fails if the seat has a Slack app whose token this node lacks.
func (n *Node) checkSlackToken(ctx context.Context, role company.Role) (err error) {
	if role.Slack != nil {
		_, err = n.cachedSecrets.Get(ctx, role.Slack.Token)
	}
	return err
}
