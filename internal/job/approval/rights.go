package approval

import (
	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/support/identity"
)

// Rights returns what rights on j depend on, by the revision c.
func Rights(c company.Company, j job.Record) identity.Job {
	role, _ := c.Role(j.Handle)
	return identity.Job{Seat: j.Handle, Decider: Decider(c, j), Deputies: role.Deputies}
}
