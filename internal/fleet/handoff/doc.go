// Package handoff drives the handoffs that a node takes part in: it folds the seats'
// events as the log has them, asks package sagas what this node is to do now, and has
// the host do it, one seat at a time and one effect after the other.
//
// Guarantees. What a Runner remembers is a fold of the log and nothing else: a process
// that dies is replaced by one that reads the log, and an effect that comes late is
// refused by its command. Nothing at or below the log's head that the start saw drives
// anything by itself: until Live the Runner only folds.
//
// Concurrency. Run owns every goroutine and waits for them. The Runner's mutex is never
// held while calling out, and may be taken while the host's is held.
package handoff
