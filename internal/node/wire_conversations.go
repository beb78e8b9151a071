package node

import (
	"context"
	"os"
	"time"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/history/erase/erased"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
)

// conversationsDir has the files of the index of conversations, within the data directory.
const conversationsDir = "conversations"

// wireConversations lists and searches conversations. The index is nil on a node that does not serve the API.
func (n *Node) wireConversations() (*conversation.Index, module) {
	if n.API == nil {
		return nil, module{loops: []task{n.dropConversations}}
	}
	index := conversation.NewIndex(conversation.Options{
		Store: n.bulkLog(), Dir: n.conversationFiles, Erasures: &erased.Turns{Store: n.Store, Key: n.erasureKey().Get}, Log: n.Log,
		Records: func() (time.Duration, bool) {
			c, known := n.roster.Current()
			return c.Retention().Turns, known
		},
	})
	return index, module{loops: []task{index.Run}, observe: index.Observe, decoded: index.Decoded, api: func(d *graph.Deps) { d.Conversations = index }}
}

// dropConversations removes an index from when the node served the API, which no erasure would reach.
func (n *Node) dropConversations(ctx context.Context) error {
	if err := os.RemoveAll(n.conversationFiles); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}
