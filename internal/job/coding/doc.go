// Package coding carries out the launches of sandbox jobs. It places a launch on a node, gives it a checkout of the role's
// repository, copies its steps and checkpoints while it runs, and pushes its commits.
//
// Package jobhost owns the records of jobs. It makes a [Launcher] for each tenure of a seat, which reads and changes those records
// only through [Seat]. A launch is recorded before it starts, and a commit before it is pushed. Only the tenure that has recorded
// a launch starts it, so it starts at most once. The [Waiter] polls the running launches of the whole fleet.
package coding
