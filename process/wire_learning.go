package process

import (
	"context"
	"encoding/json"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/duty"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/memory"
	"github.com/seat-tenure/tenure/projections"
)

// cmdLearn tells a node to look through what its seats remember.
const cmdLearn = "memory-learn"

// wireLearning has the nodes look through their seats' memories and jobs once a day.
func (n *Node) wireLearning(memories *memory.Memories, jobs *jobhost.Host) module {
	obey := func(context.Context, broker.Request) (json.RawMessage, error) { // whichever node has the duty
		memories.Learn()
		jobs.Sweep()
		return json.RawMessage(`{}`), nil
	}
	return module{learn: n.learning().Tick, peers: []func(){func() { n.bus.Handle(cmdLearn, obey) }}}
}

// learning is the duty that says when memories are looked through.
func (n *Node) learning() *duty.Learning {
	return &duty.Learning{Holders: n.holders, Tell: func(ctx context.Context, node events.Incarnation) error {
		_, err := n.bus.Ask(ctx, node.NodeID(), cmdLearn, broker.Request{ID: uuid.NewString(), For: node, Actor: "duty " + dutyLearning})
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
