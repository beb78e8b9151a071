// Package duty runs the work that one node does for the whole fleet (spec Y1), such as
// the deletion of removed seats' mailboxes (R1 to R8).
//
// Guaranteed: a duty ticks on a node only while that node holds the lease
// worker:{duty}. It is claimed at a tick, renewed on the heartbeat while it is
// held, and given back when the node stops, after the last tick. If the
// store does not answer, the tick is skipped. A mailbox
// is retired only after the grace of *observed* absence, only under the seat's own
// lease, and only up to its mark: see docs/design/leases.md.
//
// Not guaranteed: that two nodes never tick at the same moment. A node that was
// paused in the middle of a tick finishes it later, even if another node has the duty by
// then. So everything that a tick does is a compare-and-set, or does no harm twice.
//
// Concurrency: Runner.Run owns one goroutine for each duty and one for the
// heartbeat, and returns when all have ended. Methods of Mailboxes may be called
// from any goroutine; one retirement at a time is worked on by one process.
package duty
