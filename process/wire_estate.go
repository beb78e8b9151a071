package process

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/duty"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/records"
	"github.com/seat-tenure/tenure/process/config"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/seat"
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

func (n *Node) wireEstate() {
	// Programs that build a Config by hand may leave these out.
	cfg, defaults := &n.Config, config.Default()
	cfg.Estate, cfg.Retention = cmp.Or(cfg.Estate, defaults.Estate), cmp.Or(cfg.Retention, defaults.Retention)
	cfg.Embeddings.Tick = cmp.Or(cfg.Embeddings.Tick, defaults.Embeddings.Tick)
	deps := estate.Deps{
		Timings: estate.Timings{
			Sweep: cfg.Seat.SweepInterval, Heartbeat: n.Store.LeaseTTL() / 3,
			StallAfter: cfg.Estate.StallAfter, DeferralGrace: cfg.Estate.DeferralGrace, ViewBound: cfg.Estate.ViewBound,
			RemindAfter: cfg.Estate.RemindAfter, ObjectGrace: cfg.Estate.ObjectGrace, Tombstones: cfg.Retention.Tombstones,
		},
		Store: n.Store, Shell: n.shell, Embeddings: n.Embeddings, Log: n.Log, Dial: n.dialFiles, Backups: n.backupTerms,
		Company: func() company.Company { c, _ := n.roster.Current(); return c },
		Confirm: func(ctx context.Context) error {
			_, revision := n.roster.InForce()
			return n.posture.Confirm(ctx, revision)
		},
		AdmitMail: func(ctx context.Context, m events.Mail) error {
			return n.meter.Guard(func(context.Context, events.Mail) error { return nil })(ctx, m)
		},
		Retired: n.mailboxRetired, Peers: n.dataPeers, Changed: func() { n.host.Wake() },
	}
	if slices.Contains(cfg.Node.Roles, roleData) {
		deps.OpenDisk = n.openEstate
	}
	n.estate = estate.New(deps)
}

func (n *Node) openEstate(ctx context.Context) (estate.Disk, error) {
	if n.OpenEstate != nil {
		return n.OpenEstate(ctx)
	}
	s, err := badgerstore.OpenMemory(estateOptions(n.Given))
	return badgerstore.NewTable(s), err
}

// Estate serves the company's shared records.
func (n *Node) Estate() *estate.Service { return n.estate }

func (n *Node) mailboxRetired(handle string) (retired bool) {
	err := n.Views.View(func(v projections.View) error {
		box, found, err := v.Mailbox(handle)
		retired = !found || box.Retired
		return err
	})
	return err == nil && retired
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

func (n *Node) copyReport() seat.CopyReport {
	r := seat.CopyReport{Estate: string(n.estate.State()), Unserviceable: n.estate.Unserviceable(answers{n}.Copy(events.StreamFleet).State)}
	for _, st := range followed {
		if n.Views.Copy(st).State != projections.CopyCurrent {
			r.Lagging++
		}
	}
	return r
}

// withEstateDuties adds the estate's work to the duties that share it, and its own two duties.
func (n *Node) withEstateDuties(duties ...duty.Duty) []duty.Duty {
	shared := map[string]func(context.Context) error{dutyMaintenance: n.estate.Maintain, dutyRetention: n.estate.Retain, dutyLearning: n.promoteSkills}
	for i, d := range duties {
		if also := shared[d.Name]; also != nil {
			duties[i].Tick = func(ctx context.Context) error { return errors.Join(d.Tick(ctx), also(ctx)) }
		}
	}
	return append(duties,
		duty.Duty{Name: "embeddings", Every: n.Config.Embeddings.Tick, Tick: n.estate.Embed, Ready: func() bool { return n.Embeddings != nil && n.estate.Level() }},
		duty.Duty{Name: "object-collector", Every: n.Config.Estate.CollectEvery, Tick: n.estate.Collect, Ready: n.estate.Level},
	)
}

func (n *Node) promoteSkills(ctx context.Context) error {
	if !n.estate.On() {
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
	return n.estate.Promote(ctx, n.asker, held)
}
