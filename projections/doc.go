// Package projections folds the log into the rows that queries read.
//
// Guarantees. Apply is pure, and knows every type of event. Rows are a function of the log alone, so rows rebuilt
// from nothing equal rows kept up event by event, byte for byte; an event that
// was applied before changes nothing. The order of the log decides
// who held a seat; the broker's times are only shown (L6).
//
// Not guaranteed. A lapse is not an event: a holder that died is shown until the
// claim that takes its seat over. Nothing here may be used to decide a claim
// (docs/design/leases.md). Rows of an older SchemaVersion cannot be read: rebuild them.
//
// Concurrency. Nothing here is shared. A View is as safe, and as consistent, as
// the Snapshot underneath; a store gives each reader one of its own.
//
// Below this package, knowledge folds a seat's memory, and erasure has the state of a customer's erasure.
package projections
