package process

import (
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/repository"
)

// wireStatus returns what the pollers need to keep the status comments of issues.
func (n *Node) wireStatus(channels *channel.Router) repository.StatusDeps {
	return repository.StatusDeps{Router: channels}
}
