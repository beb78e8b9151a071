package node

import (
	"reflect"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/turn"
)

// keptIfAsked returns the runner of an exec role, which keeps its program if the role has keep_alive.
func (r runners) keptIfAsked(role company.Role, program turn.Exec) turn.Runner {
	program = r.n.inSlots(role, program)
	if role.Runner.Exec.KeepAlive == 0 {
		return program
	}
	return turn.KeptExec{
		Exec: program, KeepAlive: role.Runner.Exec.KeepAlive, Acts: role.Runner.Acts, Programs: r.n.inboxes.Programs,
		Multiplex: role.Runner.Exec.Multiplex,
		Current: perRevision(r.n, func(c company.Company) bool {
			now, _ := c.Role(role.Handle)
			return reflect.DeepEqual(now, role)
		}),
		Scope: r.scopeOf,
	}
}

// inSlots gives each running turn of the role folders of its own.
func (n *Node) inSlots(role company.Role, program turn.Exec) turn.Exec {
	program.Concurrency, program.Slots = role.MaxTurns(), n.inboxes.Programs
	return program
}
