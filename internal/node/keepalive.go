package node

import (
	"reflect"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// keptIfAsked returns the runner of an exec role, which keeps its program if the role has keep_alive.
func (r runners) keptIfAsked(role company.Role, exec program.Exec) runner.Runner {
	exec = r.inSlots(role, exec)
	if role.Runner.Exec.KeepAlive == 0 {
		return exec
	}
	return program.KeptExec{
		Exec: exec, KeepAlive: role.Runner.Exec.KeepAlive, Acts: role.Runner.Acts, Programs: r.programs,
		Multiplex: role.Runner.Exec.Multiplex,
		Current: perRevision(r.n, func(c company.Company) bool {
			now, _ := c.Role(role.Handle)
			return reflect.DeepEqual(now, role)
		}),
	}
}

// inSlots gives each running turn of the role folders of its own.
func (r runners) inSlots(role company.Role, exec program.Exec) program.Exec {
	exec.Concurrency = role.MaxTurns()
	exec.Slots = r.programs
	return exec
}
