package node

import (
	"context"
	"net/http"
	"slices"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/internal/history/erase/blocklist"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// slackAPI returns the node's one client of Slack. It is made before the module, which needs the notices that use it too.
func (n *Node) slackAPI(secrets secretReader) *slack.WebAPI {
	api := &slack.WebAPI{URL: n.Config.Slack.URL, Transport: n.SlackTransport, Secret: secrets}
	if api.Transport == nil {
		api.Transport = http.DefaultTransport
	}
	return api
}

// directMessages returns the channel through which notices reach people in Slack.
func directMessages(api *slack.WebAPI) notify.Editor { return slack.Direct{API: api} }

// wireSlack receives Slack's events, shows turns their threads, and posts their replies.
func (n *Node) wireSlack(
	api *slack.WebAPI, channels *channel.Router, files *attach.Store, notices *notify.Service, posture *posture.Monitor, blocks *blocklist.List,
) module {
	connector := slack.NewConnector(api, n.roster.Current, n.Log)
	incoming := &slack.Events{API: api, Files: files, Notify: channels.Notify, Pressed: notices.Press, Blocked: blocks.Has}
	used := perRevision(n, func(c company.Company) bool { // a large company is too much to search each second
		return slices.ContainsFunc(c.Roles, func(r company.Role) bool { return r.Slack != nil })
	})
	sockets := &slack.Sockets{
		Events: incoming, Self: n.self, Company: n.roster.Current, Nodes: n.unlapsedNodes, Send: n.shell.Send, Log: n.Log,
		Held:  func() []string { return n.host.Held() },
		Ready: func() bool { return used() && len(n.NotReady()) == 0 && !posture.State().Withdrawn() },
	}
	channels.Add(api)
	return module{
		loops:     []task{connector.Run, sockets.Run},
		preflight: func(ctx context.Context, role company.Role) error { return checkSlackTokens(ctx, api.Secret, role) },
		worker:    workerHooks{around: connector.ShowThread},
		routes:    map[string]hookRoute{"slack": incoming.Route},
	}
}

// checkSlackTokens fails if the seat has a Slack app whose tokens this node lacks.
func checkSlackTokens(ctx context.Context, secrets secretReader, role company.Role) error {
	if role.Slack == nil {
		return nil
	}
	_, err := secrets(ctx, role.Slack.Token)
	if err == nil && role.Slack.AppToken != "" {
		_, err = secrets(ctx, role.Slack.AppToken)
	}
	return err
}
