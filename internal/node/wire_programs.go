package node

import (
	"context"
	"sync"

	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	// memoryPerProgram is about twice what Node.js or Python and a keeper take, which leaves half of the memory.
	memoryPerProgram = 128 << 20
	// fallbackPrograms is for a machine whose memory is not known.
	fallbackPrograms = 16
)

// wirePrograms keeps the programs of seats, and bounds those that they run beyond their first.
func (n *Node) wirePrograms() (*program.Programs, module) {
	programs := &program.Programs{}
	needs := func(handle string) bool {
		role, _ := n.company().Role(handle)
		return role.Runner.Traits().Program && !role.Runner.Exec.Multiplex
	}
	limit := sync.OnceValue(func() func(string, int) (func(), bool) { // the inboxes are made later
		return programs.Limit(extraPrograms(n.Config.Seat.ExtraPrograms), needs, n.inboxes.Wake)
	})
	forget := func(ctx context.Context, set finder.Set) error { return programs.Forget(ctx, set.HasSeat) }

	return programs, module{forget: forget, worker: workerHooks{programs: programs, limits: []turn.Limit{{
		Name:    program.LimitExtraPrograms,
		Reserve: func(handle string, running int) (func(), bool) { return limit()(handle, running) },
	}}}}
}

func extraPrograms(configured nodeconfig.OrAuto) int {
	if n, set := configured.Int(); set {
		return n
	}
	if bytes, known := subprocess.Memory(); known {
		return int(bytes / memoryPerProgram)
	}
	return fallbackPrograms
}
