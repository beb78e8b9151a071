package operate

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/fleet/streams"
	"github.com/seat-tenure/tenure/internal/fleet/vitals"
	"github.com/seat-tenure/tenure/internal/support/retry"
	"github.com/seat-tenure/tenure/refusal"
)

const (
	replicasTimeout  = 2 * time.Second
	replicasInterval = 10 * time.Second
)

// LogServers reports on the servers of the event log.
type LogServers struct {
	Server  *broker.Server // nil unless this node hosts one
	Store   *broker.JetStream
	Wanted  int // replicas of each stream
	Current func(context.Context, events.Stream) (serverIDs []string, err error)
	Level   func() int      // the fleet's feature level
	Nodes   func() []string // the ids of the fleet's nodes

	polled atomic.Pointer[int]
}

func (l *LogServers) embedded() error {
	if l == nil || l.Server == nil {
		return refusal.New(refusal.NotEmbedded, "this node hosts no server of the event log; ask one that does, or manage an external NATS cluster with its own tools (%s)", refusal.NotEmbedded)
	}

	return nil
}

func (l *LogServers) members(ctx context.Context) ([]broker.Member, error) {
	if err := l.embedded(); err != nil {
		return nil, err
	}

	return l.Server.Members(ctx)
}

// byStream lists the current servers of each stream. It returns nil if a stream does not answer.
func (l *LogServers) byStream(ctx context.Context) (all [][]string) {
	ctx, cancel := context.WithTimeout(ctx, replicasTimeout)
	defer cancel()
	for _, st := range append(streams.At(l.Level()), streams.Files) {
		ids, err := l.Current(ctx, st)
		if st == streams.Files && errors.Is(err, events.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil
		}
		all = append(all, ids)
	}
	return all
}

// List returns the embedded servers, by id.
func (l *LogServers) List(ctx context.Context) ([]*model.LogServer, error) {
	members, err := l.members(ctx)
	if err != nil {
		return nil, err
	}
	if len(members) == 1 {
		return l.withHealth([]*model.LogServer{{ID: members[0].Name, Online: true, Current: new(true)}}), nil
	}
	names := map[string]string{}
	for _, id := range l.Nodes() {
		names[broker.ServerID(id)] = id
	}
	behind, err := l.Server.Behind(ctx)
	if err != nil {
		return nil, err
	}
	current, list := l.byStream(ctx), make([]*model.LogServer, len(members))
	for i, m := range members {
		list[i] = &model.LogServer{ID: cmp.Or(m.Name, names[m.ID], m.ID), Online: m.Online}
		if !m.Online || slices.Contains(behind, m.ID) {
			list[i].Current = new(false)
		} else if current != nil {
			lacks := func(ids []string) bool { return !slices.Contains(ids, m.ID) }
			list[i].Current = new(!slices.ContainsFunc(current, lacks))
		}
	}
	slices.SortFunc(list, func(a, b *model.LogServer) int { return cmp.Compare(a.ID, b.ID) })

	return l.withHealth(list), nil
}

// withHealth adds who leads, and what each server says of itself.
func (l *LogServers) withHealth(list []*model.LogServer) []*model.LogServer {
	var leader string
	if l.Store != nil {
		leader = l.Server.FleetLeader(l.Store.Subjects())
	}
	statuses := map[string]vitals.Status{}
	for _, status := range l.Server.Vitals() {
		statuses[status.Server] = status
	}

	for _, s := range list {
		if leader != "" {
			s.Leads = new(s.ID == leader)
		}
		if problem := statuses[s.ID].Summary(); problem != "" {
			s.Problem = &problem
		}
		if statuses[s.ID].Has(vitals.Damaged) {
			s.Current = new(false)
		}
	}

	return list
}

// Replicas counts the current replicas of the stream that has the fewest. It returns nil if the log is not replicated.
func (l *LogServers) Replicas(ctx context.Context) *model.LogReplicas {
	if l.Wanted <= 1 {
		return nil
	}
	r := &model.LogReplicas{Wanted: l.Wanted}
	for _, ids := range l.byStream(ctx) {
		if r.Current == nil || len(ids) < *r.Current {
			r.Current = new(len(ids))
		}
	}
	return r
}

// Run keeps Missing up to date, so that a scrape waits for no other machine. The log must be replicated.
func (l *LogServers) Run(ctx context.Context) error {
	for {
		l.polled.Store(l.Replicas(ctx).Current)
		if !retry.Sleep(ctx, replicasInterval) {
			return context.Cause(ctx)
		}
	}
}

// Missing returns how many replicas were not current when Run last asked.
func (l *LogServers) Missing() (n int, known bool) {
	if current := l.polled.Load(); current != nil {
		return max(0, l.Wanted-*current), true
	}
	return 0, false
}

func (o *Operator) removeLogServer(ctx context.Context, by graph.Act, id string) error {
	members, err := o.LogServers.members(ctx)
	if err != nil {
		return err
	}
	member, err := broker.Removable(members, id, o.LogServers.Wanted)
	if err != nil || commands.DryRuns(ctx) {
		return err
	}

	return o.onServer(ctx, by, "server-remove", id, func() error { return o.LogServers.Server.RemoveMember(ctx, member) })
}

func (o *Operator) leadLogServer(ctx context.Context, by graph.Act, id string) error {
	l := o.LogServers
	if err := l.embedded(); err != nil {
		return err
	}
	name, err := l.Server.Successor(ctx, l.Store, id)
	if err != nil || commands.DryRuns(ctx) {
		return err
	}

	return o.onServer(ctx, by, "server-lead", id, func() error { return l.Server.MoveLead(ctx, l.Store, name) })
}

// onServer carries out a command about a server, and logs it.
func (o *Operator) onServer(ctx context.Context, by graph.Act, command, id string, do func() error) error {
	if err := inTime(ctx); err != nil {
		return err
	}

	args := []any{"command", command, "actor", by.Actor, "reason", by.Reason, "server", id}
	err := do()
	if err != nil {
		args = append(args, "err", err)
	}
	o.Log.Info("operator_command", args...)

	return err
}
