package node

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/borrow"
	"github.com/seat-tenure/tenure/internal/history/erase/eraser"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/node/transcript"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections"
)

// wireErasure erases customers, and keeps their work from running.
func (n *Node) wireErasure(
	channels *channel.Router, notices *notify.Service, memories *memory.Memories, jobs *jobhost.Host, steps *steps.Writer,
	transcripts *transcript.Transcripts, sessions *session.Manager, conversations *conversation.Index,
) (*eraser.Eraser, module) {
	here := erasing{n, &webchat.Store{Broker: n.Store}, channels.Outbox, notices, memories, jobs, steps, transcripts, sessions, conversations}
	e := eraser.New(eraser.Deps{
		Store: n.Store, Shell: n.shell, Self: n.self, Bus: n.bus, Views: n.Views, Files: here, Fleet: here, Here: here, Log: n.Log,
		Key: n.erasureKey(),
	})
	channels.Erased = e.HasChain
	channels.MailErased = func(seat, id string) (erased bool, _ error) {
		err := n.Views.View(func(v projections.View) (err error) { erased, err = v.MailErased(seat, id); return err })
		return erased, err
	}

	memories.Erasing = e.Erasing
	memories.Forgotten = func(ctx context.Context) (func(string) string, error) {
		key, err := e.LoadKey(ctx)
		return key.Forgotten, err
	}

	return e, module{
		loops: []task{e.Run, e.ExplainHold}, worker: workerHooks{erasures: e}, awaitStart: e.Start, peers: []func(){e.Serve},
		behind: e.HoldsBack, aroundDuties: e.AfterRestored,
		api: func(d *graph.Deps) { d.Eraser, d.ExportSender = e, n.exportSender(e, here.Store) },
	}
}

// erasureKey returns the key under which the event log names customers.
func (n *Node) erasureKey() *fleetstate.Key {
	return &fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: n.Store, Name: finder.KeyName, Gate: n.gate.Pass}}
}

// erasing is the node as an erasure sees it.
type erasing struct {
	n *Node
	*webchat.Store
	outbox      *channel.Outbox
	notices     *notify.Service
	memories    *memory.Memories
	jobs        *jobhost.Host
	steps       *steps.Writer
	transcripts *transcript.Transcripts
	sessions    *session.Manager

	conversations *conversation.Index // nil if the node does not serve the API
}

// EraseGroup implements eraser.Files.
func (x erasing) EraseGroup(ctx context.Context, group []byte) error {
	var g blob.Group
	if err := json.Unmarshal(group, &g); err != nil {
		return err
	}
	return x.n.blobs().Erase(ctx, g)
}

// EraseOrphans implements eraser.Files.
func (x erasing) EraseOrphans(ctx context.Context, seat string) error {
	return x.n.blobs().EraseOrphans(ctx, seat)
}

// Nodes implements eraser.Fleet.
func (x erasing) Nodes(ctx context.Context) (alive []events.Incarnation, err error) {
	var fleet projections.Fleet
	if err = x.n.view(func(r projections.Reader) (err error) { fleet, err = r.Fleet(); return err }); err != nil {
		return nil, err
	}
	for _, node := range fleet.Nodes {
		if node.Holder == nil {
			continue
		}
		lease, held, err := x.n.liveLease(ctx, events.NodeLease(node.ID))
		if err != nil {
			return nil, err
		}
		if held {
			alive = append(alive, lease.Owner)
		}
	}
	return alive, nil
}

// Holder implements eraser.Fleet.
func (x erasing) Holder(ctx context.Context, seat string) (node string, epoch uint64, err error) {
	if events.ValidHandle(seat) != nil { // a sender on plain NATS can make up a mailbox
		return "", 0, nil
	}
	lease, held, err := x.n.liveLease(ctx, events.SeatLease(seat))
	if !held {
		return "", 0, err
	}
	return lease.Owner.NodeID(), lease.Epoch, err
}

// IsSeat implements eraser.Fleet.
func (x erasing) IsSeat(handle string) bool {
	role, known := x.n.company().Role(handle)
	return known && role.Kind == company.Agent
}

// Senders implements eraser.Fleet.
func (x erasing) Senders(handle string) (senders []string) {
	role, _ := x.n.company().Role(handle)
	if role.Kind != company.Human {
		return nil
	}

	for scheme, name := range map[string]string{"slack:": role.SlackUser, "email:": role.Email} {
		if name != "" {
			senders = append(senders, scheme+name)
		}
	}

	return senders
}

// Stop implements eraser.Node.
func (x erasing) Stop(ctx context.Context) error {
	if err := errors.Join(x.n.inboxes.StopErased(ctx), x.outbox.StopErased(ctx)); err != nil {
		return err
	}
	return x.steps.Flush(ctx)
}

// Settle implements eraser.Node.
func (x erasing) Settle(ctx context.Context, seat string, epoch uint64, set finder.Set, mail []string) error {
	if err := x.n.awake(ctx, seat); err != nil {
		return err
	}
	if err := x.n.inboxes.Discard(ctx, seat, epoch, mail); err != nil {
		return err
	}
	return errors.Join(x.jobs.Unsay(ctx, seat, epoch, set.IsPerson), x.jobs.Erase(ctx, seat, epoch, set.Keys(seat)))
}

// SettleUnheld implements eraser.Node.
func (x erasing) SettleUnheld(ctx context.Context, seat string, set finder.Set, mail []string) error {
	if events.ValidHandle(seat) != nil {
		return nil
	}
	return x.n.borrow(ctx, seat, events.ReasonErasure, func(ctx context.Context, shell *commands.Shell, lease borrow.Lease) error {
		return errors.Join(turn.Discard(ctx, shell, lease.Tenure, mail), x.jobs.EraseUnheld(ctx, shell, lease.Tenure, set.Keys(seat), set.IsPerson))
	})
}

// Forget implements eraser.Node.
func (x erasing) Forget(ctx context.Context, set finder.Set) error {
	x.notices.StopEdits()
	_ = x.outbox.Forget(ctx, set.HasMail) // the posts are stopped even if ctx ends before they have
	x.memories.DropWarm()
	kept := x.n.modules.forget(ctx, set) // before the transcripts, to which a program writes until it has ended
	x.transcripts.Erase(set.HasSeat, set.HasMail)
	if x.n.SeatsDir != "" && set.HasSessions() {
		x.sessions.Sweep(ctx)
	}
	if x.conversations == nil {
		return kept
	}
	return errors.Join(kept, x.conversations.Sync(ctx))
}

// Reread implements eraser.Node.
func (x erasing) Reread(ctx context.Context, seat string, epoch uint64, set finder.Set) error {
	if err := x.n.awake(ctx, seat); err != nil {
		return err
	}

	// The seat may have moved since its jobs were ended, and its new holder may have read them.
	return errors.Join(x.jobs.Erase(ctx, seat, epoch, set.Keys(seat)), x.memories.Reread(ctx, seat, epoch, set.Keys(seat)))
}
