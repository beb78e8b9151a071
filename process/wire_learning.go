package process

import (
	"context"
	"encoding/json"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/duty"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// cmdLearn tells a node to look through what its seats remember.
const cmdLearn = "memory-learn"

// wireLearning has the nodes look through their seats' memories and jobs once a day.
func (n *Node) wireLearning() module {
	return module{learn: n.learning().Tick, peers: []func(){n.learns}}
}

// learns has this node obey the duty, whichever node has it.
func (n *Node) learns() {
	n.bus.Handle(cmdLearn, func(context.Context, broker.Request) (json.RawMessage, error) {
		n.memories.Learn()
		n.jobs.Sweep()
		return json.RawMessage(`{}`), nil
	})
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
