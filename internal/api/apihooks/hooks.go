// Package apihooks holds the hooks of graph.Deps that are not part of the released API.
//
// An exported field of graph.Deps must be kept for good, so a new hook is a field of [Hooks] instead.
package apihooks

// Hooks are what the modules of a node add to its API. They are set before the API is served, and only read after
// that. The API must work without any of them, because a program outside this module leaves them all out.
type Hooks struct {
	_ [0]func() // forbids ==, which a field of a function type would otherwise take away from callers
}
