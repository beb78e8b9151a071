package webchat

import (
	"context"
	"net/http"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/internal/config/texts"
)

// Parties names outside parties, and is told of their refusals; *parties.Registry is one.
type Parties interface {
	Of(ctx context.Context, kind allowance.Kind, seat, name string) (allowance.Party, error)
	Report(*allowance.Refusal)
}

// partyOf returns whose allowance a request uses. An anonymous visitor can get any number of ids, so her address counts.
func (s *Server) partyOf(r *request, v Visitor) (allowance.Party, *refusal) {
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	kind, name := allowance.Address, r.address
	if v.User {
		kind, name = allowance.User, v.String()
	}
	party, err := s.deps.Parties.Of(ctx, kind, v.Seat, name)
	if err != nil {
		return party, unavailable(err)
	}
	return party, nil
}

// checkBudget refuses the message of a party that has spent its share, which would only be parked. A message for a person
// spends nothing.
func (s *Server) checkBudget(ctx context.Context, v Visitor, party allowance.Party) *refusal {
	over := s.deps.Spent(party)
	if over == nil {
		return nil
	}
	if s.deps.Taken != nil {
		switch taken, err := s.deps.Taken(ctx, v.Seat, v.String()); {
		case err != nil:
			return unavailable(err)
		case taken:
			return nil
		}
	}
	return &refusal{status: http.StatusTooManyRequests, text: texts.NoMoreMessages, cause: over}
}

// takeSlot takes one of the slots within the party's allowance of connections. It returns nil if there is no room.
func (s *Server) takeSlot(r *request, from *slots, party allowance.Party) (release func()) {
	return from.takeIf(party.Who(), func(own, all int) bool {
		over := r.role.Allowance.Check(allowance.Request{
			Party: party, Resource: allowance.Connections, Capacity: int64(from.total), Own: int64(own), Pool: int64(all), More: 1,
		})
		if over != nil {
			s.deps.Parties.Report(over)
		}
		return over == nil
	})
}
