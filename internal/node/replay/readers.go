package replay

import (
	"context"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/channel/integration"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/history/erase/erased"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// fold reads USAGE and ESTATE. A stream that is missing or cannot be folded fails only its own reads.
func (r *Replay) fold(ctx context.Context, dir string) error {
	h := r.history
	empty, err := broker.NewMemory(broker.Config{Prefix: h.subjects.Prefix(), LeaseTTL: max(r.ttl, time.Millisecond)})
	if err != nil {
		return err
	}
	r.store = store{empty, h}
	r.shell = commands.New(broker.NewLog(r.store), h.subjects, self)
	c, _ := answers{r}.Company()
	r.usage = meter.FoldFinal(ctx, r.store, c, h.ended)
	r.conversations = conversation.NewIndex(conversation.Options{
		Store: r.store, Erasures: &erased.Turns{Store: r.store}, Dir: filepath.Join(dir, "conversations"), Log: slog.New(slog.DiscardHandler),
		Records: func() (time.Duration, bool) { return r.keepRecords(), h.streams[events.StreamTurns] != nil },
	})
	r.estate = estate.FoldFinal(ctx, r.store, r.shell, c, slog.New(slog.DiscardHandler), func(ctx context.Context) (estate.Disk, error) {
		s, err := badgerstore.Open(ctx, filepath.Join(dir, "estate"), badgerstore.Options{Fleet: h.subjects.Prefix(), Streams: []events.Stream{}})
		return badgerstore.NewTable(s), err
	})
	return context.Cause(ctx)
}

// addReaders gives the API the readers that a live node has, over the export.
func (r *Replay) addReaders(d *graph.Deps) {
	reader := jobstore.Reader{Store: r.store}
	d.Jobs = jobs{reader, jobstore.NewIndex(reader)}
	d.Usage = r.usage
	d.Estate = r.estate
	d.Schedules, d.Posts, d.Duties = r.shell, r.shell, r.duties
	d.Integrations = integrations{&integration.Service{Reconciler: &integration.Reconciler{Shell: r.shell}}}
	d.Conversations = r.conversations

	d.LastOfFleet = broker.FactsOf(r.store, events.StreamFleet).Last
	d.NextOfFleet = broker.FactsOf(r.store, events.StreamFleet).Next
	d.LastWrote = func(owner events.Incarnation) time.Time { return r.history.seen[owner] }
	if turns := r.history.streams[events.StreamTurns]; turns != nil {
		d.Records = steps.Reader{Stream: turns, Subjects: r.history.subjects, Keep: r.keepRecords}
	}
}

// keepRecords returns for how long records of turns are kept. They do not age in a file.
func (r *Replay) keepRecords() time.Duration {
	c, _ := answers{r}.Company()
	return c.Retention().Turns + time.Since(r.history.ended)
}

// jobs implements graph.Jobs.
type jobs struct {
	jobstore.Reader
	*jobstore.Index
}

func (jobs) Tail(context.Context, events.JobRecorded) (string, error) {
	return "", model.Unavailablef("an export has a sandbox's log only once its command has ended")
}

// integrations implements graph.Integrations.
type integrations struct{ *integration.Service }

func (integrations) RunPass(context.Context, string) error { return errActs }

// duties lists the duties that were ever claimed, with their holders at the end.
func (r *Replay) duties(ctx context.Context) ([]*model.Duty, error) {
	filter := r.history.subjects.Tenure(events.Lease{Kind: events.KindWorker, ID: "*"})
	subjects, err := r.store.Stream(events.StreamFleet).Subjects(ctx, filter)
	if err != nil {
		return nil, err
	}
	before, after, _ := strings.Cut(filter, "*")
	all := []*model.Duty{}
	for _, subject := range slices.DeleteFunc(slices.Sorted(maps.Keys(subjects)), events.OfPass) {
		l := events.Lease{Kind: events.KindWorker, ID: strings.TrimSuffix(strings.TrimPrefix(subject, before), after)}
		lease, err := r.shell.Lease(ctx, l)
		if err != nil {
			return nil, err
		}
		d := &model.Duty{Name: l.ID, Result: "idle"}
		if lease.Status == aggregates.LeaseHeld && r.livenessSince(r.history.renewed[l]) != events.Lapsed {
			d.Holder, d.Epoch = new(lease.Owner.NodeID()), new(model.Epoch(lease.Epoch))
			d.Result, d.Why = "unknown", new("an export does not have the passes of duties")
		}
		all = append(all, d)
	}
	return all, nil
}
