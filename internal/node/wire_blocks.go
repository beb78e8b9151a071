package node

import (
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/history/erase/blocklist"
)

// wireBlocks keeps the mail of blocked senders from running. The channels ask its list themselves.
func (n *Node) wireBlocks() (*blocklist.List, module) {
	blocks := &blocklist.List{Shell: n.shell, Views: n.Views, Key: n.erasureKey()}
	return blocks, module{worker: workerHooks{blocked: blocks.Has}, api: func(d *graph.Deps) { d.Blocks = blocks }}
}
