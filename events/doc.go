// Package events defines the facts that a fleet records: their types, wire
// names, versions, envelope and subjects, and the vocabulary of the log that
// keeps them.
//
// Guarantees. Decode is strict about name, version and subject, and never skips an event:
// *UnknownError and *DecodeError say where it stopped. It keeps payload fields that it does not
// know (L9), and Encode writes them back. Wire names are constants, so renaming a Go type does
// not change them. Every later build decodes the fixtures in testdata/events.
//
// Not guaranteed. An event that decodes may still have been illegal to write: package
// aggregates decides that, and package audit checks it.
//
// Concurrency. Everything is a value or a pure function, and safe for concurrent use. Do not
// change the slices and maps of an event that you were given.
//
// Below this package, level has the feature levels, streams lists the streams, and mailid, requester and noreply have
// the rules for a mail's id, for who asked, and for an agent's silence.
//
// # Adding an event
//
//  1. Add its type, with a method validate, and a row in table.go. Never reuse the name under which an earlier event
//     was stored.
//  2. Declare its feature level in level/features.txt, with a line such as "event schedule-fired". A released level is
//     frozen, so add the next level to package level if the newest one is released.
//  3. Add examples to examples_*_test.go, then run `TENURE_FIXTURES=add go test ./events`. Never edit a fixture.
//  4. Append it through package commands, and add a case to projections.Apply. If the views' rows change, raise
//     formatVersion in package badgerstore, so that nodes rebuild them.
//  5. Have the audit check it in internal/history/audit/judge.go, and add a forged history that the check catches to
//     forged_test.go there. If the audit should not check it, give the reason in coverage.go.
//  6. Make the fleet in test/sim/recorder write the event, then run `TENURE_RECORD=1 go test -count=1
//     ./test/sim/recorder && make golden`.
//  7. Describe it in docs/reference/events.md.
package events
