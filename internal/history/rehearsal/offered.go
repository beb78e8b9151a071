package rehearsal

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
)

// Offered returns the names of all tools that a customer's turn gets, and how that turn would differ from a node's.
// It asks no model.
func (s Seat) Offered(ctx context.Context) (names, doubts []string, _ error) {
	c := s.Converse(Customer{})
	t := turnOn(c.mailOf(Message{Text: "Hello."}), Message{})
	given := []events.TurnStep{{Kind: events.StepAnswer, Text: "Hello."}}
	p := s.play(ctx, scene{turn: t, memory: c.memory, history: c.history, jobs: &jobhost.Rehearsal{}, given: given})
	if p.Err != nil {
		return nil, nil, fmt.Errorf("%s cannot begin a turn: %w", s.Role.Handle, p.Err)
	}
	for _, offered := range t.Tools {
		names = append(names, offered.Name)
	}
	return names, p.Approximate, nil
}

// TakesResults reports whether calls of a tool are answered by Results. The other built-in tools run on the rehearsal's own
// memory and jobs.
func TakesResults(name string) bool {
	ofEstate := estate.Described(company.Company{Estate: &company.EstateSpec{}})
	return strings.Contains(name, "__") || name == tool.NameSeatStatus ||
		slices.ContainsFunc(ofEstate, func(t tool.Tool) bool { return t.Name == name })
}
