package process

import (
	"context"
	"net/http"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/turn"
)

// wireSlack receives Slack's events, shows turns their threads, and posts their replies.
func (n *Node) wireSlack(w *turn.Worker) module {
	api := &slack.WebAPI{URL: n.Config.Slack.URL, Transport: n.SlackTransport, Secret: n.cachedSecrets.Get}
	if api.Transport == nil {
		api.Transport = http.DefaultTransport
	}
	connector := slack.NewConnector(api, n.roster.Current, n.Log)
	incoming := &slack.Events{API: api, Files: n.attachments(), Notify: n.channels.Notify}
	incoming.Pressed = func(ctx context.Context, p channel.Press) error { return n.notices.Press(ctx, p) }
	sockets := &slack.Sockets{
		Events: incoming, Self: n.self, Company: n.roster.Current, Nodes: n.unlapsedNodes, Send: n.shell.Send, Log: n.Log,
		Held:  func() []string { return n.host.Held() },
		Ready: func() bool { return len(n.NotReady()) == 0 && !n.posture.State().Withdrawn() },
	}
	w.Around = append(w.Around, connector.ShowThread)
	n.channels.Add(api)
	n.slackDirect, n.checkSlack = slack.Direct{API: api}, api.Check
	return module{loops: []task{connector.Run, sockets.Run}, preflight: n.checkSlackTokens, routes: map[string]hookRoute{"slack": incoming.Route}}
}

// checkSlackTokens fails if the seat has a Slack app whose tokens this node lacks.
func (n *Node) checkSlackTokens(ctx context.Context, role company.Role) error {
	if role.Slack == nil {
		return nil
	}
	_, err := n.cachedSecrets.Get(ctx, role.Slack.Token)
	if err == nil && role.Slack.AppToken != "" {
		_, err = n.cachedSecrets.Get(ctx, role.Slack.AppToken)
	}
	return err
}
