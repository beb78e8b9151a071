// Package seat has the host of a node. The host decides which seats the node takes
// and gives back, renews their leases, and decides whether a turn may start and go
// on. It also keeps the node's own leases: its presence and its pulse.
//
// Guarantees. MayStart and Fence judge by the last renewal in the log, counted by the
// holder's clock from before it was sent (A1, F2). So no flag has to be cleared in
// time. The host keeps a seat's lease until it can prove that the seat's programs have
// ended (H6). A missing answer is neither a refusal nor a success (L8).
//
// Not guaranteed. The host does not notice a pause that no clock of this machine shows. The
// broker limits what a former holder can do after it (docs/design/leases.md).
//
// Concurrency. Run owns every goroutine and waits for them. Acquiring,
// releasing and giving back one seat exclude each other by that seat's lock,
// which is held across hooks and appends; the host's own mutex guards the map
// of holdings and is never held while calling out. Order: seat lock, then mutex,
// then that of package handoff. A pass holds the locks of a whole batch of seats:
// it skips a seat whose lock is taken, so that it waits for none.
package seat
