package company

import "slices"

// UsesRequester reports whether a call can depend on who asked for it: some role has rules or bindings, or a server that is
// told the requester. The work of different requesters is then kept apart.
func (c Company) UsesRequester() bool {
	return c.HasRules() || slices.ContainsFunc(c.Roles, func(r Role) bool {
		return slices.ContainsFunc(r.Servers, func(s ToolServer) bool { return s.PassRequester })
	})
}
