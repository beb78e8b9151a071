// Package mutation breaks the source on purpose, one fault at a time, and expects a test to catch each. It has only
// tests.
//
// Each *.fault file says why its change is wrong, which tests must notice, and which text it replaces. `make ci-full
// ONLY=mutation` plants the faults. `make test` only checks that each still fits the source.
package mutation
