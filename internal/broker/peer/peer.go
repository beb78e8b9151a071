// Package peer makes typed requests between nodes. The caller names a node, and the handler runs there: directly
// if that is this node, else over the bus with JSON in both directions.
//
// Nodes of different versions talk to each other, so fields of requests and replies may be added but never changed.
package peer

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Bus carries requests; *bus.Bus implements it.
type Bus interface {
	Answer(name string, fn bus.Handler)
	Inquire(ctx context.Context, node, name string, args, answer any) error
}

// Method is one kind of request. It must be safe to repeat and to handle late: nothing deduplicates or expires it.
type Method[Args, Reply any] struct {
	Name   string
	Bus    Bus
	Self   events.Incarnation
	Handle func(context.Context, Args) (Reply, error)
	// Shrink shortens a reply that is too large for the bus, and reports whether it could. It may be nil.
	Shrink func(*Reply) bool
}

// Serve registers the handler for other nodes. Call it before the bus runs.
func (m Method[Args, Reply]) Serve() {
	m.Bus.Answer(m.Name, func(ctx context.Context, req bus.Request) (json.RawMessage, error) {
		var args Args
		if err := json.Unmarshal(req.Args, &args); err != nil {
			return nil, errcode.New(errcode.Unreadable, "%v", err)
		}
		reply, err := m.Handle(ctx, args)
		if err != nil {
			return nil, err
		}
		for {
			raw, err := json.Marshal(reply)
			if err != nil || len(raw) <= bus.MaxReply || m.Shrink == nil || !m.Shrink(&reply) {
				return raw, err
			}
		}
	})
}

// Call calls the method on a node. Remote errors are those of bus.Bus.Inquire.
func (m Method[Args, Reply]) Call(ctx context.Context, node string, args Args) (reply Reply, err error) {
	if node == m.Self.NodeID() {
		return m.Handle(ctx, args)
	}
	err = m.Bus.Inquire(ctx, node, m.Name, args, &reply)
	return reply, err
}
