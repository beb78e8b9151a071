package transcript

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
)

const (
	askFor     = 2 * time.Second        // how long people wait for a node
	waitFor    = 5 * time.Second        // how long a node waits for new entries before it says that there are none
	roundEvery = 500 * time.Millisecond // at most, the others are asked again
	maxWaiting = 16                     // followers for whom this node waits; more are answered at once
	maxTenures = 100                    // of a seat whose holders are asked
	maxNamed   = 5                      // nodes that one entry names
)

// question is asked between nodes. Its arguments are an asked, its answer a told; fields are added,
// never changed: nodes of two versions speak to each other.
const question = "seat-transcript"

type asked struct {
	Handle string             `json:"handle"`
	Owner  events.Incarnation `json:"owner"` // who is to answer, and not its successor
	After  uint64             `json:"after,omitempty"`
	Wait   bool               `json:"wait,omitempty"` // for an entry, if there is none
}

type told struct {
	Entries []graph.TranscriptEntry `json:"entries"`
}

// Collector asks the nodes that ran a seat what its agents wrote, for people.
type Collector struct {
	Here *Transcripts
	Self events.Incarnation
	Bus  *bus.Bus // not running yet when Serve is called
	View func(func(projections.Reader) error) error

	waiting chan struct{}
}

// Serve has the bus answer other nodes.
func (c *Collector) Serve() {
	c.waiting = make(chan struct{}, maxWaiting)
	c.method().Serve()
}

func (c *Collector) method() peer.Method[asked, told] {
	return peer.Method[asked, told]{Name: question, Bus: c.Bus, Self: c.Self, Handle: c.serve, Shrink: (*told).dropOlderHalf}
}

func (t *told) dropOlderHalf() bool {
	half := len(t.Entries) / 2
	t.Entries = t.Entries[half:]
	return half > 0
}

func (c *Collector) serve(ctx context.Context, ask asked) (told, error) {
	if ask.Owner != c.Self {
		return told{}, errcode.New(errcode.HolderUnavailable, "the process that ran the agent has ended, and what it kept is gone")
	}
	if ask.Wait {
		select {
		case c.waiting <- struct{}{}:
			c.await(ctx, ask)
			<-c.waiting
		default:
		}
	}
	return told{c.Here.since(ask.Handle, ask.After, maxEntries)}, nil
}

func (c *Collector) await(ctx context.Context, ask asked) {
	ctx, cancel := context.WithTimeout(ctx, waitFor)
	defer cancel()
	c.Here.await(ctx, ask.Handle, ask.After)
}

// Read implements graph.Transcripts.
func (c *Collector) Read(ctx context.Context, handle string, follow bool, fn func([]graph.TranscriptEntry) error) error {
	r := reader{Collector: c, handle: handle, read: map[events.Incarnation]uint64{}, silent: map[events.Incarnation]bool{}}
	for first := true; ; first = false {
		next := time.After(roundEvery)
		entries, err := r.round(ctx, first)
		if err == nil {
			err = fn(entries)
		}
		if err != nil || !follow {
			return err
		}
		select {
		case <-next:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// reader is one Read.
type reader struct {
	*Collector
	handle string
	read   map[events.Incarnation]uint64 // number of the newest entry that each gave
	silent map[events.Incarnation]bool   // did not answer the last time
}

// round asks all at once for what is new. After the first round the newest holder waits until there is
// something.
func (r *reader) round(ctx context.Context, first bool) ([]graph.TranscriptEntry, error) {
	keepers, ended, err := r.keepers()
	if err != nil {
		return nil, err
	}
	answers, errs := make([][]graph.TranscriptEntry, len(keepers)), make([]error, len(keepers))
	var asking sync.WaitGroup
	for i, owner := range keepers {
		ask := asked{Handle: r.handle, Owner: owner, After: r.read[owner], Wait: !first && i == 0}
		asking.Go(func() { answers[i], errs[i] = r.ask(ctx, ask) })
	}
	asking.Wait()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	var all []graph.TranscriptEntry
	if first && len(ended) > 0 {
		all = append(all, graph.TranscriptEntry{Kind: graph.TranscriptMissing, Text: lost(ended)})
	}
	for i, owner := range keepers {
		if errs[i] != nil && !r.silent[owner] {
			why := errs[i].Error()
			if errors.Is(errs[i], events.ErrUnavailable) {
				why = "the node does not answer"
			}
			all = append(all, graph.TranscriptEntry{Kind: graph.TranscriptSilent, Owner: owner, Text: why})
		}
		r.silent[owner] = errs[i] != nil
		for _, e := range answers[i] {
			e.Owner, r.read[owner] = owner, e.Number
			all = append(all, e)
		}
	}
	// Clocks of machines differ, and epochs do not.
	slices.SortStableFunc(all, func(a, b graph.TranscriptEntry) int { return cmp.Compare(a.Epoch, b.Epoch) })
	return all, nil
}

// keepers returns the processes that held the seat and have not ended, as far as the log says, the
// newest holder first, and the nodes of those that have.
func (r *reader) keepers() (keepers []events.Incarnation, ended []string, err error) {
	err = r.View(func(v projections.Reader) error {
		page, err := v.Tenures(projections.TenureFilter{Handle: r.handle}, 0, maxTenures)
		if err != nil {
			return err
		}
		for _, t := range page.Items {
			n, present, err := v.Node(t.NodeID())
			switch {
			case err != nil:
				return err
			case !present || n.Holder == nil || n.Holder.Owner != t.Owner:
				ended = append(ended, t.NodeID())
			case !slices.Contains(keepers, t.Owner):
				keepers = append(keepers, t.Owner)
			}
		}
		return nil
	})
	slices.Sort(ended)
	return keepers, slices.Compact(ended), err
}

func lost(nodes []string) string {
	named := strings.Join(nodes[:min(len(nodes), maxNamed)], ", ")
	if more := len(nodes) - maxNamed; more > 0 {
		named += fmt.Sprintf(" and %d more nodes", more)
	}
	return "what the agent wrote earlier on " + named + " is gone: the processes that kept it have ended"
}

func (c *Collector) ask(ctx context.Context, ask asked) ([]graph.TranscriptEntry, error) {
	patience := askFor
	if ask.Wait {
		patience += waitFor
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	answer, err := c.method().Call(ctx, ask.Owner.NodeID(), ask)
	return answer.Entries, err
}
