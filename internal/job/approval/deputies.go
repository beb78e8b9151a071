package approval

import (
	"slices"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/job"
)

// IsFor reports whether a job is addressed to the person, or the person is a deputy of its seat.
func IsFor(c company.Company, j job.Record, person string) bool {
	rights := Rights(c, j)
	return person == rights.Decider || slices.Contains(rights.Deputies, person)
}
