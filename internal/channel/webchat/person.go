package webchat

import (
	"context"
	"errors"
	"net/http"

	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// escalates reports whether the chat's visitors can ask for a person.
func (s *Server) escalates(r *request) bool { return r.role.EscalateTo != "" && s.deps.Escalate != nil }

// askForPerson gives the visitor's conversation to a person. It counts as a message, but runs no turn, so a visitor
// who has used up her share of the budget can still ask. The notice of it comes through the outbox.
func (s *Server) askForPerson(r *request) *refusal {
	who, refused := s.authenticate(r)
	if refused != nil {
		return refused
	}
	if !s.escalates(r) {
		return &refusal{status: http.StatusNotFound, text: texts.NoPerson, cause: errors.New("the role has no escalate_to")}
	}
	id, refused := r.messageID()
	if refused != nil {
		return refused
	}
	switch blocked, err := s.blocked(r, who.Visitor); {
	case err != nil:
		return unavailable(err)
	case blocked:
		return &refusal{status: http.StatusTooManyRequests, text: texts.NoPerson, cause: errors.New("the visitor is blocked")}
	}
	party, refused := s.partyOf(r, who.Visitor)
	if refused != nil {
		return refused
	}
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	if refused := s.charge(ctx, r, who.Visitor, count{Messages: 1}); refused != nil {
		return refused
	}
	switch err := s.deps.Escalate(ctx, who.mail(party, message{id: id})); {
	case errors.As(err, new(*errcode.Error)):
		return &refusal{status: http.StatusTooManyRequests, text: texts.NoPerson, cause: err}
	case err != nil: // the widget tries again
		_ = s.charge(r.Context(), r, who.Visitor, count{Messages: -1}) // if the refund fails, it counts until the day ends
		return unavailable(err)
	}
	return r.respond(http.StatusAccepted, map[string]string{"id": id})
}
