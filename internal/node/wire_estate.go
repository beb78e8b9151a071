package node

import (
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections"
)

const (
	roleData  = "data"
	estateDir = "estate"
)

func estateOptions(g Given) badgerstore.Options {
	return badgerstore.Options{Fleet: g.Config.Stream.Prefix, Streams: []events.Stream{}, Logger: g.Log}
}

// prepareEstate opens nothing: most companies have no estate.
func (m *machine) prepareEstate(store *broker.JetStream) {
	m.OpenEstate = func(ctx context.Context) (estate.Disk, error) {
		s, err := badgerstore.Open(ctx, filepath.Join(m.Config.DataDir, estateDir), estateOptions(m.Given))
		return badgerstore.NewTable(s), err
	}
	m.dialFiles = func(ctx context.Context) (broker.Store, error) {
		c, err := broker.Connect(ctx, m.toBroker(m.Config.Node.ID+"-files"))
		if err != nil {
			return nil, err
		}
		return store.Over(c), nil
	}
}

// wireEstate serves the company's shared tasks, pages and files.
func (n *Node) wireEstate(posture *posture.Monitor, meter *meter.Meter, backups backups, asker *memory.Asker) (*estate.Service, module) {
	cfg := &n.Config
	deps := estate.Deps{
		Timings: estate.Timings{
			Sweep: cfg.Seat.SweepInterval, Heartbeat: n.Store.LeaseTTL() / 3,
			StallAfter: cfg.Estate.StallAfter, DeferralGrace: cfg.Estate.DeferralGrace, ViewBound: cfg.Estate.ViewBound,
			RemindAfter: cfg.Estate.RemindAfter, ObjectGrace: cfg.Estate.ObjectGrace, Tombstones: cfg.Retention.Tombstones,
		},
		Store: n.Store, Shell: n.shell, Embeddings: n.Embeddings, Log: n.Log, Dial: n.dialFiles, Backups: backups.terms,
		Company: n.company,
		Confirm: func(ctx context.Context) error {
			_, revision := n.roster.InForce()
			return posture.Confirm(ctx, revision)
		},
		AdmitMail: func(ctx context.Context, m events.Mail) error {
			return meter.Guard(func(context.Context, events.Mail) error { return nil })(ctx, m)
		},
		Retired: n.mailboxRetired, RetiredAt: n.retiredAt, Peers: n.dataPeers, Changed: func() { n.host.Wake() },
	}
	if slices.Contains(cfg.Node.Roles, roleData) {
		deps.OpenDisk = n.openEstate
	}

	e := estate.New(deps)
	documents := func(ctx context.Context, handle string, mail []json.RawMessage) (json.RawMessage, error) {
		role, _ := e.Company().Role(handle)
		return passagesFrom(e)(ctx, role, mail)
	}

	return e, module{
		worker: workerHooks{refresh: e.Refresh, documents: documents},
		loops:  []task{e.Run},
		tools:  e.Tools,
		duties: []duty.Duty{
			{Name: "embeddings", Every: cfg.Embeddings.Tick, Tick: e.Embed, Ready: func() bool { return n.Embeddings != nil && e.Level() }},
			{Name: "object-collector", Every: cfg.Estate.CollectEvery, Tick: e.Collect, Ready: e.Level},
		},
		maintain: e.Maintain, retain: e.Retain, retiring: e.ReopenTasks,
		learn:      func(ctx context.Context) error { return n.promoteSkills(ctx, e, asker) },
		api:        func(d *graph.Deps) { d.Estate = e },
		peers:      []func(){func() { e.Serve(n.bus) }},
		awaitStart: e.AwaitStart, revised: e.Revised, behind: e.CatchingUp,
		report: func(r *seat.CopyReport) {
			r.Estate, r.Unserviceable = string(e.State()), e.Unserviceable(answers{n}.Copy(events.StreamFleet).State)
		},
	}
}

// passagesFrom returns what chooses the passages of a live or a rehearsed turn.
func passagesFrom(e *estate.Service) func(context.Context, company.Role, []json.RawMessage) (json.RawMessage, error) {
	return func(ctx context.Context, role company.Role, mail []json.RawMessage) (json.RawMessage, error) {
		if role.Documents == nil { // spares reading the conversation
			return nil, nil
		}

		var earlier []records.Exchange
		for _, said := range turn.Earlier(ctx) {
			earlier = append(earlier, records.Exchange(said))
		}

		return e.PassagesFor(ctx, role, mail, earlier...)
	}
}

func (n *Node) openEstate(ctx context.Context) (estate.Disk, error) {
	if n.OpenEstate != nil {
		return n.OpenEstate(ctx)
	}
	s, err := badgerstore.OpenMemory(estateOptions(n.Given))
	return badgerstore.NewTable(s), err
}

func (n *Node) mailboxRetired(handle string) (retired bool) {
	err := n.Views.View(func(v projections.View) error {
		box, found, err := v.Mailbox(handle)
		retired = !found || box.Retired
		return err
	})
	return err == nil && retired
}

// retiredAt returns when the handle's newest retirement ended, if that deleted its mail.
func (n *Node) retiredAt(handle string) (at time.Time) {
	_ = n.Views.View(func(v projections.View) error { // after a failure, the next tick asks again
		box, _, err := v.Mailbox(handle)
		if r := box.Retirement; r != nil && (r.Step == events.RetireCompleted || r.Step == events.RetireTakenOver) {
			at = r.LastAt
		}
		return err
	})
	return at
}

func (n *Node) dataPeers() (peers []records.CopyStatus, err error) {
	err = n.Views.View(func(v projections.View) error {
		fleet, err := v.Fleet()
		for _, node := range fleet.Nodes {
			if node.ID != n.Config.Node.ID && node.Holder != nil && slices.Contains(node.Roles, roleData) && !(answers{n}).lapsed(node.Holder.Owner) {
				peers = append(peers, records.CopyStatus{Node: node.ID, State: node.Estate})
			}
		}
		return err
	})
	return peers, err
}

func (n *Node) promoteSkills(ctx context.Context, e *estate.Service, asker *memory.Asker) error {
	if !e.On() {
		return nil
	}
	c, _ := n.roster.Current()
	held := map[events.Incarnation][]string{}
	err := n.Views.View(func(v projections.View) error {
		for _, role := range c.AgentSeats() {
			s, _, err := v.Seat(role.Handle)
			if err != nil {
				return err
			}
			if s.Holder != nil {
				held[s.Holder.Owner] = append(held[s.Holder.Owner], role.Handle)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return e.Promote(ctx, asker, held)
}
