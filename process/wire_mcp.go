package process

import (
	"context"

	"github.com/seat-tenure/tenure/part"
)

// wireMCP gives each seat its MCP servers and their tools.
func (n *Node) wireMCP(ctx context.Context) module {
	n.wireServers(ctx)
	return module{parts: []part.Part{n.servers}, seatTools: n.servers.Tools}
}
