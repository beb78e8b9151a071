// Package damage damages the event log's files under real nodes, and checks that nothing is lost. It has only
// tests, which are skipped unless they are given a program. `make interop ONLY=damage` runs them.
package damage
