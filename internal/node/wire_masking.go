package node

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/history/erase/eraser"
	"github.com/seat-tenure/tenure/internal/turn"
)

// wireMasking lets exports read from the log what erasures have found.
func (n *Node) wireMasking() module {
	return module{api: func(d *graph.Deps) {
		d.NextErasure = func(ctx context.Context, from uint64) (events.Message, error) {
			return n.Store.Stream(events.StreamFleet).Next(ctx, n.Store.Subjects().Erasure("*"), from)
		}
	}}
}

// maskedLedger returns the ledger as turns read it.
func (n *Node) maskedLedger() turn.Ledger { return eraser.NewMasked(n.shell, n.Store, n.view, n.Log) }
