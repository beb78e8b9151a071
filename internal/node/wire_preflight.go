package node

import (
	"context"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/preflight"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
)

// wirePreflight keeps seats off this node that fail a module's check, or their runner's.
func (n *Node) wirePreflight() module {
	checker := preflight.New(preflight.Deps{
		Company: n.roster.InForce, Check: n.checkSeat, Log: n.Log,
		Held:    func() []string { return n.host.Held() },
		Release: func(ctx context.Context, handle string) error { return n.host.GiveBackUnprepared(ctx, handle) },
	})
	return module{loops: []task{checker.Run}, parts: []component.Part{checker}, revised: checker.Applied}
}

func (n *Node) checkSeat(ctx context.Context, handle string) error {
	role, ok := n.company().Role(handle)
	if !ok || role.Kind != company.Agent {
		return nil // the seat is leaving the company
	}

	return n.checkRole(ctx, role, n.Runner)
}

// checkRole returns what this node lacks to run an agent's role. The role may come from a file that nobody has applied,
// so no check may start its programs or call its addresses.
func (n *Node) checkRole(ctx context.Context, role company.Role, runnerOf func(company.Role) runner.Runner) error {
	if err := n.modules.preflight(ctx, role); err != nil {
		return err
	}
	if check := runnerOf(role).Traits().Check; check != nil {
		return check(ctx)
	}
	return nil
}
