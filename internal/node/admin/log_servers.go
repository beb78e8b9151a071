package admin

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	replicasTimeout  = 2 * time.Second
	replicasInterval = 10 * time.Second
)

// LogServers reports on the servers of the event log.
type LogServers struct {
	Server  *server.Server // nil unless this node hosts one
	Store   *broker.JetStream
	Wanted  int // replicas of each stream by the node file; after a resize, Store tells another number
	Current func(context.Context, events.Stream) (serverIDs []string, err error)
	Level   func() int      // the fleet's feature level
	Nodes   func() []string // the ids of the fleet's nodes
	// CountVoters asks another node for its answer to Voters. It may be nil.
	CountVoters func(ctx context.Context, node string) (model.LogReplicas, error)

	polled  atomic.Pointer[int] // how many replicas were missing
	resized atomic.Int64        // the number of replicas that Store last told, or 0
}

func (l *LogServers) embedded() error {
	if l == nil || l.Server == nil {
		return errcode.New(errcode.NotEmbedded, "this node hosts no server of the event log; ask one that does, or manage an external NATS cluster with its own tools (%s)", errcode.NotEmbedded)
	}

	return nil
}

func (l *LogServers) members(ctx context.Context) ([]server.Member, error) {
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
	behind, err := l.Server.Behind(ctx)
	if err != nil {
		return nil, err
	}
	current, list := l.byStream(ctx), make([]*model.LogServer, len(members))
	for i, m := range members {
		list[i] = &model.LogServer{ID: l.nameOf(m), Online: m.Online}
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

// nameOf returns the id of a member's node, or NATS' hash of it if no node has that.
func (l *LogServers) nameOf(m server.Member) string {
	if m.Name != "" {
		return m.Name
	}
	for _, node := range l.Nodes() {
		if broker.ServerID(node) == m.ID {
			return node
		}
	}

	return m.ID
}

// withHealth adds who leads, and what each server says of itself.
func (l *LogServers) withHealth(list []*model.LogServer) []*model.LogServer {
	var leader string
	if l.Store != nil {
		leader = l.Server.FleetLeader(l.Store.Subjects())
	}
	statuses := map[string]vitals.Status{}
	rotationBegun := false
	for _, status := range l.Server.Vitals() {
		statuses[status.Server] = status
		rotationBegun = rotationBegun || status.Rotation == vitals.FirstStep
	}

	for _, s := range list {
		if leader != "" {
			s.Leads = new(s.ID == leader)
		}
		status := statuses[s.ID]
		if rotationBegun && status.Round > 0 && status.Rotation == "" {
			status.Rotation = "accepts only one secret, while another server is at step 1"
		}

		problem := status.Summary()
		storesNothing := status.Round > 0 && len(status.Marks) == 0
		if problem == "" && storesNothing && l.Wanted > 1 && len(list) > l.wanted() {
			problem = "has a vote but no replica, until `tenure server resize` or `tenure server remove` gives it one"
		}
		if problem != "" {
			s.Problem = &problem
		}
		if status.Has(vitals.Damaged) {
			s.Current = new(false)
		}
	}

	return list
}

// Replicas counts the current replicas of the stream that has the fewest, and the voters. It returns nil if the log is not
// replicated.
func (l *LogServers) Replicas(ctx context.Context) *model.LogReplicas {
	if l.Wanted <= 1 {
		return nil
	}

	r, servers := l.countReplicas(ctx)
	if counted, err := l.countVoters(ctx, servers); err == nil {
		r.Voters, r.VotersOnline = counted.Voters, counted.VotersOnline
	}

	return r
}

// countReplicas also returns the ServerIDs of the current replicas that it has counted.
func (l *LogServers) countReplicas(ctx context.Context) (r *model.LogReplicas, servers []string) {
	r = &model.LogReplicas{}
	for _, ids := range l.byStream(ctx) {
		if r.Current == nil || len(ids) < *r.Current {
			servers = ids
			r.Current = new(len(ids))
		}
	}

	if r.Current != nil { // otherwise the log would not answer this either
		l.askWanted(ctx)
	}
	r.Wanted = l.wanted()

	return r, servers
}

// wanted returns how many replicas each stream should have, as of the last answer to askWanted.
func (l *LogServers) wanted() int { return cmp.Or(int(l.resized.Load()), l.Wanted) }

func (l *LogServers) askWanted(ctx context.Context) {
	if l.Store == nil {
		return
	}
	if n, err := l.Store.Replicas(ctx); err == nil {
		l.resized.Store(int64(n))
	}
}

// Run keeps Missing up to date, so that a scrape waits for no other machine. The log must be replicated.
func (l *LogServers) Run(ctx context.Context) error {
	for {
		var missing *int
		if r, _ := l.countReplicas(ctx); r.Current != nil {
			missing = new(max(0, r.Wanted-*r.Current))
		}
		l.polled.Store(missing)

		if !retry.Sleep(ctx, replicasInterval) {
			return context.Cause(ctx)
		}
	}
}

// Missing returns how many replicas were not current when Run last asked.
func (l *LogServers) Missing() (n int, known bool) {
	if missing := l.polled.Load(); missing != nil {
		return *missing, true
	}
	return 0, false
}

func (o *Operator) removeLogServer(ctx context.Context, by operation.Act, id string) error {
	if err := o.LogServers.embedded(); err != nil {
		return err
	}
	o.LogServers.askWanted(ctx)

	return o.removeMember(ctx, by, id, o.LogServers.wanted())
}

// removeMember takes the vote from a dead server, unless fewer than so many are online.
func (o *Operator) removeMember(ctx context.Context, by operation.Act, id string, replicas int) error {
	members, err := o.LogServers.members(ctx)
	if err != nil {
		return err
	}
	member, err := server.Removable(members, id, replicas)
	if err != nil {
		return err
	}
	if err := o.LogServers.awaitMajorities(ctx, members); err != nil || commands.DryRuns(ctx) {
		return err
	}

	return o.onServer(ctx, by, "server-remove", slog.String("server", id), func() error { return o.LogServers.Server.RemoveMember(ctx, member) })
}

func (o *Operator) leadLogServer(ctx context.Context, by operation.Act, id string) error {
	l := o.LogServers
	if err := l.embedded(); err != nil {
		return err
	}
	name, err := l.Server.Successor(ctx, l.Store, id)
	if err != nil || commands.DryRuns(ctx) {
		return err
	}

	return o.onServer(ctx, by, "server-lead", slog.String("server", id), func() error { return l.Server.MoveLead(ctx, l.Store, name) })
}

// onServer carries out a command about a server or a stream, and logs it.
func (o *Operator) onServer(ctx context.Context, by operation.Act, command string, target slog.Attr, do func() error) error {
	if err := inTime(ctx); err != nil {
		return err
	}

	args := []any{"command", command, "actor", by.Actor, "reason", by.Reason, target}
	err := do()
	if err != nil {
		args = append(args, "err", err)
	}
	o.Log.Info("operator_command", args...)

	return err
}
