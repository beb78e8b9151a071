package process

import (
	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
)

// scopeMode returns how a seat's memory is divided.
func (a agents) scopeMode(handle string) (mode events.ScopeMode, known bool) {
	c, _ := a.n.roster.Current()
	role, known := c.Role(handle)
	return role.MemoryScope, known && role.Kind == company.Agent
}
