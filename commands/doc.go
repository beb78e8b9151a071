// Package commands writes decisions to the log. It reads the newest event of an
// aggregate, decides, and appends the result on condition that the event is still the
// newest. If it is not, the package starts over.
//
// Guarantees. A decision is written whole, by a single event or in one atomic
// batch; decisions that are made together (Renew, ClaimEach, TakeOverEach) share one.
// Epoch, owner and expected sequence come from one read, never from a view. An
// unknown outcome (events.ErrUnknown) is returned as it is, never as a success or a
// refusal. Refusals are the aggregates' typed errors.
//
// Not guaranteed. A success here admits no turn; Cursors.Attempt alone does,
// and only by a first-hand acknowledgement (docs/design/leases.md).
//
// Concurrency. All methods may be called from any goroutine. One seat's
// cursor and host writes must come one at a time: two in flight check the same
// subject and refuse each other.
package commands
