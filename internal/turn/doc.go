// Package turn does the work of a seat. Mail triggers a turn, the turn has a runner.Runner do the work, and the completion
// ledger records what was done.
//
// [Inboxes] reads the mail of the seats that this node holds, and [Worker] runs the turns. The worker gives each run its
// runner.Calls, which check the fence and record what reaches outside. A panic in a run ends its turn, and not the node (B1).
//
// The package knows no kind of runner. It imports only their interface, and package node constructs them.
package turn
