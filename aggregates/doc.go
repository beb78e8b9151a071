// Package aggregates decides what may happen to leases, mailboxes, parked mail and
// the company. For each there is a state, the commands that change it, and two pure
// functions: Decide turns a command into events, Evolve applies events to the state.
//
// Guarantees. Decide is pure, and Evolve can apply every event that it returns. Evolve is
// total: it applies facts and never judges them. A decision can come too late, so package
// commands appends its events only if the state has not changed since; the broker checks that.
//
// Not guaranteed. Nothing here knows the time. "Unseen for" arrives inside a
// command, measured by the log clock (docs/design/leases.md).
//
// Concurrency. Everything is a value; slices of a state are never changed in
// place.
//
// The packages below this one have the other pure decisions, such as placement, job, budget and lane.
package aggregates
