package graph

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

// loadReader asks a node what its seats are working on. Each call is one request, of bounded time.
type loadReader interface {
	// SeatLoads leaves out the seats that the node does not run.
	SeatLoads(ctx context.Context, node string, handles []string) (map[string]*model.Load, error)
	NodeLoad(ctx context.Context, node string) (*model.Load, error)
	// MailDelay asks a seat's holder what keeps a conversation from its turn.
	MailDelay(ctx context.Context, node, handle, conversation string, seq uint64) (preview.Delay, error)
}

func loadCosts(c *generated.ComplexityRoot) {
	c.Seat.Load = func(child int) int { return child + costLogRead }
	c.Node.Load = func(child int) int { return child + costLogRead }
	c.Fleet.Load = func(child int) int { return child + costMail }
}

// mayAnswer reports whether a process is worth waiting for.
func (r *reading) mayAnswer(owner events.Incarnation) bool {
	known, err := r.roster()
	_, silent := known.silent[owner]
	return r.deps.Loads != nil && err == nil && (owner == r.deps.Self || !silent && r.liveness(owner) != events.Lapsed)
}

// seatLoads asks all holders at once, each for all its seats.
func (r *reading) seatLoads(ctx context.Context, seats []*model.Seat) map[string]*model.Load {
	held := map[events.Incarnation][]string{}
	for _, s := range seats {
		if s.Holder != "" {
			held[s.Holder] = append(held[s.Holder], s.Handle)
		}
	}
	var (
		asking sync.WaitGroup
		mu     sync.Mutex
		all    = map[string]*model.Load{}
	)
	for holder, handles := range held {
		if !r.mayAnswer(holder) {
			continue
		}
		asking.Go(func() {
			loads, err := briefly(ctx, r, func(ctx context.Context) (map[string]*model.Load, error) {
				return r.deps.Loads.SeatLoads(ctx, holder.NodeID(), handles)
			})
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				maps.Copy(all, loads)
			}
		})
	}
	asking.Wait()
	return all
}

// nodeLoad returns nil if the load is not known. A node is asked once per request, so that the fleet's load is the
// sum of those that are shown.
func (r *reading) nodeLoad(ctx context.Context, n projections.Node) *model.Load {
	ask, _ := r.loads.LoadOrStore(n.ID, sync.OnceValue(func() *model.Load {
		if n.SeatsHeld == 0 {
			return model.SumLoads()
		}
		if !r.mayAnswer(n.Holder.Owner) {
			return nil
		}
		load, err := briefly(ctx, r, func(ctx context.Context) (*model.Load, error) { return r.deps.Loads.NodeLoad(ctx, n.ID) })
		if err != nil {
			return nil
		}
		return load
	}))
	return ask.(func() *model.Load)()
}

// Load asks the node.
func (nodeResolver) Load(ctx context.Context, node *model.Node) (*model.Load, error) {
	r := readingOf(ctx)
	known, err := r.roster()
	i := slices.IndexFunc(known.nodes, func(n projections.Node) bool { return n.ID == node.ID })
	if err != nil || i < 0 {
		return nil, err
	}
	return r.nodeLoad(ctx, known.nodes[i]), nil
}

// Load asks all nodes at once.
func (fleetResolver) Load(ctx context.Context, _ *model.Fleet) (*model.Load, error) {
	r := readingOf(ctx)
	known, err := r.roster()
	if err != nil {
		return nil, err
	}
	loads := make([]*model.Load, len(known.nodes))
	var asking sync.WaitGroup
	for i, n := range known.nodes {
		asking.Go(func() { loads[i] = r.nodeLoad(ctx, n) })
	}
	asking.Wait()
	if slices.Contains(loads, nil) {
		return nil, nil
	}
	return model.SumLoads(loads...), nil
}
