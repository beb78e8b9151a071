package admin

import (
	"context"
	"log/slog"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/graph"
)

// What operators are refused with.
var (
	RefusedBy  = refusedBy
	NotRetired = notRetired
)

// DrainStopped asks for a drain on a node that has stopped.
func DrainStopped(ctx context.Context) error {
	o := &Operator{wishes: make(chan drainWish), ended: make(chan struct{})}
	over, end := context.WithCancel(ctx)
	end()
	_ = o.drains(over)
	return o.wish(ctx, drainWish{})
}

// How a seat's load is shown.
var (
	LoadOf     = loadOf
	SerialLoad = serialLoad
)

// LogCommand carries out a command about a conversation that does nothing.
func LogCommand(ctx context.Context, log *slog.Logger, conversation string) {
	o := new(Operator)
	o.Log = log
	nothing := func(context.Context, operation.Act, busArgs) (graph.Done, error) { return graph.Done{}, nil }
	_, _ = o.here(ctx, "seat-stop", nothing, operation.Act{Actor: "ops"}, busArgs{Handle: "desk", Conversation: conversation})
}

// InterveneWithNothing carries out the command of a node that has sent no intervention.
func (o *Operator) InterveneWithNothing(ctx context.Context) error {
	_, err := o.interveneHere(ctx, operation.Act{}, busArgs{})
	return err
}

// The parts of a node's removal that concern the servers.
var (
	RefuseReplicaHost = (*LogServers).refuseReplicaHost
	ReplicaHosts      = replicaHosts
)
