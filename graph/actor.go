package graph

import (
	"context"
	"net/http"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/graph/model"
)

type callerKey struct{}

// withCaller keeps who asks. What a proxy says of whom it speaks for is not believed.
func withCaller(r *http.Request, who caller) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), callerKey{}, who))
}

func callerOf(ctx context.Context) caller {
	who, _ := ctx.Value(callerKey{}).(caller)
	return who
}

// principalOf returns who asks.
func principalOf(ctx context.Context) identity.Principal { return callerOf(ctx).principal() }

var accessOf = map[TokenRole]identity.Access{
	RoleSend: identity.Send, RoleDecide: identity.Decide, RoleRead: identity.Read, RoleOperate: identity.Operate, RoleAdmin: identity.Admin,
}

func (c caller) principal() identity.Principal {
	p := identity.OfToken(c.name, accessOf[c.role])
	if p.Seats = c.seats; c.person {
		p.Kind = identity.Person
	}
	return p
}

func (c caller) narrow() bool { return c.role < RoleRead || c.seats.Limited() }

// identify returns who makes the request: the holder of a token or of its session, or a person who has signed in.
func (a *api) identify(r *http.Request) (who caller, known bool) {
	if who, known = a.deps.Tokens().caller(r, a.deps.Now()); known || a.deps.SignedIn == nil {
		return who, known
	}
	p, known := a.deps.SignedIn(r)
	return caller{name: p.ID, role: roleNames[p.Role.String()], seats: p.Seats, person: true}, known
}

// actorOf is the name that the log keeps of who asks.
func actorOf(ctx context.Context) string { return callerOf(ctx).name }

// Caller answers who asks.
func (q queryResolver) Caller(ctx context.Context) (*model.Caller, error) {
	who := callerOf(ctx)
	return &model.Caller{Name: who.name, Role: model.Role(strings.ToUpper(who.role.String()))}, nil
}

type callerResolver struct{}

// Seats lists the seats to which the caller is limited, or nil.
func (callerResolver) Seats(ctx context.Context, _ *model.Caller) ([]string, error) {
	if seats := callerOf(ctx).seats; seats.Limited() {
		return seats.List(), nil
	}
	return nil, nil
}
