// Package fleettest gives tests of whole nodes what they share: companies whose seats
// echo, wait at a gate or leave an effect outside the fleet, what a log says, the
// history of a fleet and its judgement, and waits that end. It starts no node and knows
// none from inside, so that nodes in the test's process and real processes are judged
// alike.
package fleettest
