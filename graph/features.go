package graph

import (
	"context"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// Features says what the caller's seats use. Every caller may ask, so that a client needs only one query for all roles.
func (q queryResolver) Features(ctx context.Context) (*model.Features, error) {
	who := callerOf(ctx)
	if who.role < RoleRead || q.deps.Company == nil {
		return nil, nil
	}
	c, found := q.deps.Company.Company()
	if !found {
		return nil, nil
	}

	uses := &model.Features{Estate: c.Estate != nil, SandboxRunners: []string{}}
	for i := range c.Roles {
		if role := &c.Roles[i]; who.seats.Has(role.Handle) {
			addFeatures(uses, role)
		}
	}

	return uses, nil
}

func addFeatures(uses *model.Features, role *company.Role) {
	uses.Servers = uses.Servers || len(role.Servers) > 0
	uses.Approvals = uses.Approvals || len(role.Approve) > 0 || len(role.Rules) > 0
	uses.Escalations = uses.Escalations || role.EscalateTo != ""
	uses.WebChat = uses.WebChat || role.Web != nil
	if role.Sandbox == nil {
		return
	}

	uses.Sandboxes = true
	uses.Repositories = uses.Repositories || role.Sandbox.Repository != nil
	if role.Runner.Traits().Relays {
		uses.SandboxRunners = append(uses.SandboxRunners, role.Handle)
	}
}
