package company

import (
	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const maxAccessSeats = 1000

// Principal returns the rights of a person who has proved to be that human role. ok is false if the company has no such
// role, or gives it no access.
func (c Company) Principal(handle string) (_ identity.Principal, ok bool) {
	r, _ := c.Role(handle)
	if r.Kind != Human || r.Access == "" {
		return identity.Principal{}, false
	}
	p := identity.OfPerson(handle, identity.ParseAccess(r.Access))
	if r.Seats != nil {
		p = p.LimitedTo(r.Seats...)
	}
	return p, true
}

// readAccess reads the keys access and seats of a role whose kind has been read.
func (h *humans) readAccess(role *Role, fields strictyaml.Map) {
	if role.Kind != Human {
		refuseProgram(fields, "is only for humans", "access", "seats")
		return
	}
	access, given := fields.Get("access")
	if given {
		var ok bool
		if role.Access, ok = access.Word("decide", "read", "operate", "admin"); ok && identity.ParseAccess(role.Access) < identity.Decide {
			access.Refuse(strictyaml.Quote(role.Access)+" is not an access", "write decide, read, operate or admin")
		}
	}
	n, limited := fields.Get("seats")
	if !limited {
		return
	}
	list, ok := []strictyaml.Place{n}, true
	if !n.IsText() {
		list, ok = n.List(maxAccessSeats)
	}
	switch {
	case !ok:
	case !given:
		n.Refuse("limits an access, and the role has none", "write access: decide, read or operate")
	case role.Access == identity.Admin.String():
		n.Refuse("cannot limit an admin, who can change this file", "write access: operate, or remove seats")
	case len(list) == 0:
		n.Refuse("is empty", "name at least one seat, or remove seats to allow all")
	}
	role.Seats = []string{}
	for _, one := range list {
		if handle, ok := one.Text(); ok {
			role.Seats, h.seats = append(role.Seats, handle), append(h.seats, one)
		}
	}
}

// checkSeats refuses entries of seats that are not agents' seats.
func (h *humans) checkSeats(roles []Role) {
	checkNames(h.seats, roles, Agent, "seat", "name an agent's role; write several as [support, sales]")
}
