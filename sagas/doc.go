// Package sagas decides the next step of work that takes several nodes and several events. A
// saga is an aggregate (Decide, Evolve) with one more function: Next says what a node should do
// now, given the folded state.
//
// Handoff moves one seat from one incarnation to another:
//
//	requested → warmed → quiesced → flushed → released → (claimed → established) → completed
//	    └─ target ─┘└──────────── source ─────────────┘└───────── target ─────────┘
//
// and from every step to declined or abandoned. The seat is dark from quiesced
// to established only.
//
// Guarantees.
//   - One handoff of a seat is open at a time.
//   - The release of the lease and the saga's own release are one decision, for
//     one atomic batch: a handoff is either released or abandoned, never both.
//   - An event is written before the effect it allows: warmed before the source holds the
//     mailbox, quiesced before it takes anything down. So the log shows what is left to
//     do after an abandonment. Before quiesced, the source lifts its hold and goes on.
//     After it, the source finishes the teardown, by the undead path if need be, and
//     releases the lease without a successor. It never resumes.
//   - Every step has a deadline after which any node may abandon it, so a handoff
//     ends, whichever node dies.
//   - Effects are for incarnations. No earlier handoff names a process that has just
//     started, even while it replays the log. Next can only ask such a process to abandon
//     a handoff whose deadline has passed.
//
// Not guaranteed. A saga does not decide who holds a seat. The lease does, and the release is
// the only step of a saga that changes it. Next works on a fold that may lag: if an effect
// comes too late, its command is refused.
//
// The runner folds a seat's edges (saga, lease and host events) with EvolveHandoff,
// asks Next on every event and every timer, and runs the effect that it returns. Next
// may return the same effect again, so effects must be idempotent. Nothing here knows
// the time. How long an event has been unseen behind the log's end arrives inside
// commands, measured by the log clock (docs/design/leases.md).
//
// Concurrency. Everything is a value or a pure function; share freely.
package sagas
