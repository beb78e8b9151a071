package node

import (
	"context"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/node/transcript"
)

// wireMCP gives each seat its MCP servers and their tools.
func (n *Node) wireMCP(ctx context.Context, report health.Reporter, transcripts *transcript.Transcripts) (*toolserver.Servers, module) {
	var old removal // of what the servers left
	s := toolserver.New(ctx, agents{n}.servers, n.mark(), n.Log)
	s.Health = report
	s.Wrote = func(handle string, epoch uint64, line string, cut bool) {
		transcripts.Wrote(runner.Request{Seat: handle, Epoch: epoch}, line, cut)
	}
	s.Gone = func(handle string) { old.start(isolation.EmptyServerFolders(folderOf(n.SeatsDir, handle))) }
	// Another node may reach the server. Where none does the seat fails to start, which operators see, and its mail waits.
	s.Unreachable = func(handle string) { _ = n.host.GiveBackUnprepared(ctx, handle) } // it may be leaving already
	s.Overlap = func(handle string) bool {
		role, _ := n.company().Role(handle)
		return role.MaxTurns() > 1
	}

	return s, module{parts: []component.Part{s}, revised: s.Applied, seatTools: s.Tools, close: func(ctx context.Context) {
		s.Close()
		old.wait(ctx, removeAtEnd)
	}}
}
