package process

import (
	"context"
	"net/http"
	"sync"

	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/fleet/level"
)

// wireWebChat serves the seats' web chats on the hooks listener. A node without one still posts their replies.
func (n *Node) wireWebChat() module {
	store := &webchat.Store{Broker: n.Store, Gate: n.gate.Pass}
	n.channels.Add(webchat.Channel{Store: store})
	m := module{retiring: func(ctx context.Context, handle string) {
		if n.shell.Level() < level.Three {
			return
		}
		if err := store.EraseSeat(ctx, handle); err != nil {
			n.Log.Warn("web_chats_kept", "seat", handle, "err", err, "do", "nothing; they expire after 30 days")
		}
	}}
	if n.Hooks == nil {
		return m
	}
	server := sync.OnceValue(func() *webchat.Server { // the intake exists only once the node runs
		return webchat.NewServer(webchat.Deps{
			Store: store, Files: n.attachments(), Intake: n.intake(), Company: n.roster.Current, Secret: n.cachedSecrets.Get,
			Parties: n.parties, Spent: n.meter.Allows,
			Withdrawn: func() bool { return n.posture.State().Withdrawn() },
			Proxies:   n.Config.Web.Networks(), Count: n.Metrics.HookRequest, Log: n.Log,
		})
	})
	m.loops = []task{func(ctx context.Context) error { return server().Run(ctx) }}
	m.pages = map[string]http.Handler{"chat": http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { server().ServeHTTP(w, r) })}
	return m
}
