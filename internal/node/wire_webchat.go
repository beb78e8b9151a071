package node

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/internal/history/erase/blocklist"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/mail/flags"
	"github.com/seat-tenure/tenure/internal/mail/live"
)

// wireWebChat serves the seats' web chats on the hooks listener. A node without one still posts their replies.
func (n *Node) wireWebChat(
	secrets secretReader, channels *channel.Router, files *attach.Store, previews *live.Hub, allowances allowances, meter *meter.Meter,
	posture *posture.Monitor, blocks *blocklist.List, marks *flags.Store,
) module {
	store := &webchat.Store{Broker: n.Store, Gate: n.gate.Pass}
	channels.Add(webchat.Channel{Store: store})
	m := module{retiring: func(ctx context.Context, handle string) {
		if err := store.EraseSeat(ctx, handle); err != nil {
			n.Log.Warn("web_chats_kept", "seat", handle, "err", err, "do", "nothing; they expire after 30 days")
		}
	}}
	if n.Hooks == nil {
		return m
	}
	jobs := n.newJobReader()
	server := webchat.NewServer(webchat.Deps{
		Store: store, Files: files, Intake: n.newIntake(previews, jobs), Company: n.roster.Current, Secret: secrets,
		Parties: allowances.Registry, Spent: meter.Allows, Blocked: blocks.Has, Flags: marks,
		Escalate: n.askForPerson, Taken: jobs.Taken,
		Withdrawn: func() bool { return posture.State().Withdrawn() },
		Proxies:   n.Config.Web.Networks(), Count: n.Metrics.HookRequest, Log: n.Log,
	})
	m.loops, m.pages = []task{server.Run}, map[string]http.Handler{"chat": server}
	return m
}

// askForPerson escalates the conversation of a visitor. It sends no mail, so it also works while the seat is paused or at a cap.
func (n *Node) askForPerson(ctx context.Context, from events.Mail) error {
	from.Baggage.Chain = from.ChainAt(0)
	in := job.Intervention{Verb: job.AskForPerson, Conversation: from.Conversation, Customer: new(job.CustomerOf(from, time.Now()))}
	_, err := n.operator.Operate(ctx, operation.Act{Actor: "web"}, operation.Intervene{Handle: from.Handle, Intervention: in})
	if errcode.Is(err, errcode.NoHolder, errcode.HolderUnavailable) { // the visitor is to try again
		return fmt.Errorf("%w: %s", events.ErrUnavailable, err.Error())
	}
	return err
}
