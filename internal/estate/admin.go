package estate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/removed"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
)

func (s *Service) handleStatus(ctx context.Context, _ struct{}) (records.CopyStatus, error) {
	r := s.replica.Load()
	if r == nil {
		return records.CopyStatus{Node: s.node, State: string(cmp.Or(s.State(), projections.CopyUnknown))}, nil
	}
	if r.sound() != nil {
		signal(r.recheck)
	}
	info := r.catchUp(ctx, point{})
	st := r.describe()
	if info.Last > 0 {
		st.Lag = lagOf(st.Position, info.Last)
	} else if serves(st.State) {
		st.Lag = nil
	}
	st.Unembedded = int64(len(r.index.unembedded(s.Embeddings)))
	return st, nil
}

// survey asks nodes about their copies, all at once. One that is silent is UNKNOWN.
func (s *Service) survey(ctx context.Context, nodes []string) []records.CopyStatus {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	all := make([]records.CopyStatus, len(nodes))
	var wg sync.WaitGroup
	for i, node := range nodes {
		wg.Go(func() {
			var err error
			if all[i], err = s.status.Call(ctx, node, struct{}{}); err != nil {
				all[i] = records.CopyStatus{Node: node, State: string(projections.CopyUnknown)}
			}
		})
	}
	wg.Wait()
	return all
}

// registered returns the data nodes that have a record at the leader, and whether each is evicted. It leaves out those
// that were removed from the fleet.
func (s *Service) registered(ctx context.Context) (evicted map[string]bool, err error) {
	filter := s.Store.Subjects().EstateRecords(events.EstateNode)
	subjects, err := s.stream().Subjects(ctx, filter)
	if err != nil {
		return nil, err
	}
	evicted = map[string]bool{}
	for subject := range subjects {
		node, _, err := s.readRecord(ctx, nodeKey(strings.TrimPrefix(subject, strings.TrimSuffix(filter, "*"))))
		if err != nil {
			return nil, err
		}
		if records.Exists(node) && !errors.Is(removed.Check(ctx, s.Store, node.ID), removed.ErrRemoved) { // in doubt it counts
			evicted[node.ID] = node.Evicted
		}
	}
	return evicted, nil
}

// Overview describes the estate and every copy. It needs no copy, and works while ESTATE is lost.
func (s *Service) Overview(ctx context.Context) (o records.Overview, err error) {
	a, err := s.Anchor(ctx)
	if err != nil {
		return o, err
	}
	evicted, _ := s.registered(ctx) // the live nodes are listed even so
	o.Generation, o.Nodes = a.Generation, s.survey(ctx, slices.AppendSeq(slices.Collect(maps.Keys(evicted)), s.servers()))
	var best *records.CopyStatus
	for i := range o.Nodes {
		switch n := &o.Nodes[i]; {
		case evicted[n.Node] && n.Reason == "":
			n.State, n.Reason = string(projections.CopyOutOfService), reasonEvicted
		case serves(n.State) && (best == nil || n.Position > best.Position):
			best = n
		}
	}
	if best != nil {
		o.Records, o.Unembedded = &best.Records, &best.Unembedded
		if info, err := s.stream().Info(ctx); err == nil {
			o.Bytes = new(best.Bytes + int64(info.Bytes))
		}
	}
	if pass, _, err := s.lastCollection(ctx); err == nil {
		o.ObjectsMissing = new(int64(pass.Missing))
	}
	return o, nil
}

// Anchor returns the estate's generation and retention floor.
func (s *Service) Anchor(ctx context.Context) (events.EstateAnchored, error) {
	if err := s.requireOn(ctx); err != nil {
		return events.EstateAnchored{}, err
	}
	a, err := s.readAnchor(ctx)
	return a.EstateAnchored, err
}

// SetEvicted evicts or readmits a data node, and returns the position of its record. It needs no copy.
func (s *Service) SetEvicted(ctx context.Context, act records.Act, id string, evicted bool) (position uint64, err error) {
	a, err := s.Anchor(ctx)
	if err != nil {
		return 0, err
	}
	node, position, err := s.readRecord(ctx, nodeKey(id))
	switch {
	case err != nil:
		return 0, err
	case !records.Exists(node):
		return 0, errcode.New(errcode.UnknownNode, "ESTATE has no data node %q; tenure estate status lists them", id)
	case act.DryRun || node.Evicted == evicted:
		return position, nil
	}
	node.Evicted, node.Generation, node.Version = evicted, a.Generation, node.Version+1
	node.By, node.At = records.ByPerson(act.Actor), time.Now().UTC()
	position, err = s.Shell.RecordEstate(commands.Acting(ctx, act.Actor, act.Reason), node, position)
	return position, busyIfConflict(err)
}

func busyIfConflict(err error) error {
	if errors.Is(err, events.ErrConflict) {
		return fmt.Errorf("%w: somebody else made a change at the same time; try again", events.ErrBusy)
	}
	return err
}
