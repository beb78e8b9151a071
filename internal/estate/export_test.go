package estate

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/estate/records"
)

var (
	ErrNotLevel = errNotLevel
	ExtendChain = (*Service).extendChain
)

// EndObjectGrace lets the collector take objects of any age.
func (s *Service) EndObjectGrace() { s.replica.Load().update(func() { s.ObjectGrace = 0 }) }

// Floor describes the lower of the age term and a copy's term.
func Floor(age, generation uint64, c records.CopyStatus) string {
	t := lowest(append([]term{{name: heldByAge, position: age}}, copyTerms([]records.CopyStatus{c}, generation)...))
	return fmt.Sprint(t.name, " ", t.position)
}
