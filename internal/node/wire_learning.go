package node

import (
	"context"
	"encoding/json"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/projections"
)

// cmdLearn tells a node to look through what its seats remember.
const cmdLearn = "memory-learn"

// wireLearning has the nodes look through their seats' memories and jobs once a day.
func (n *Node) wireLearning(memories *memory.Memories, jobs *jobhost.Host) module {
	due := make(chan struct{}, 1)
	obey := func(context.Context, bus.Request) (json.RawMessage, error) { // whichever node has the duty
		select {
		case due <- struct{}{}:
		default:
		}
		return json.RawMessage(`{}`), nil
	}
	run := func(ctx context.Context) error {
		for {
			select {
			case <-ctx.Done():
				return nil
			case <-due:
			}

			if n.awake(ctx, n.host.Held()...) == nil { // what a seat remembers gets old while it sleeps, too
				memories.Learn()
				jobs.Sweep()
			}
		}
	}

	return module{loops: []task{run}, learn: n.learning().Tick, peers: []func(){func() { n.bus.Handle(cmdLearn, obey) }}}
}

// learning is the duty that says when memories are looked through.
func (n *Node) learning() *duty.Learning {
	return &duty.Learning{Holders: n.holders, Tell: func(ctx context.Context, node events.Incarnation) error {
		_, err := n.bus.Ask(ctx, node.NodeID(), cmdLearn, bus.Request{ID: uuid.NewString(), For: node, Actor: "duty " + dutyLearning})
		return err
	}}
}

// holders lists the processes that hold seats.
func (n *Node) holders() (holders []events.Incarnation, err error) {
	err = n.Views.View(func(v projections.View) error {
		fleet, err := v.Fleet()
		for _, node := range fleet.Nodes {
			if node.Holder != nil && node.SeatsHeld > 0 {
				holders = append(holders, node.Holder.Owner)
			}
		}
		return err
	})
	return holders, err
}
