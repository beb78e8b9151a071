// Package audit checks the history of a fleet: whether each node that held a seat
// was allowed to, and whether every exported stream keeps its rules. It needs no running node, no broker and no clock.
//
// The export. One JSON object a line, each ending in "\n". The first is the
// Header; then come the messages, by stream in the order of the header and
// within a stream by sequence, as AppendMessage writes them. Every line, the
// header included, ends in a key "chain":
//
//	chain(n) = hex of SHA-256( the 32 bytes of chain(n-1), then the line as it
//	           would be without its chain key and without the line break )
//
// and the header's own chain follows 32 zero bytes. A message has only one
// spelling, so the same content in other bytes is not valid.
//
// Guarantees. The audit finds, and names the place of:
//   - a line that was removed, added, altered or cut off;
//   - a step of a handoff that package sagas would not have decided;
//   - a release or a decline for a handoff that is not in one batch with its step;
//   - a row of a seat's memory that was changed by a tenure which did not have the
//     memory;
//   - what else Report.Checked says of each stream.
//
// Check and Auditor need memory for the seats, tenures, revisions, jobs and records,
// and not for the length of the history: completions, posts, charges and steps are
// compared with the last 65,536 of their kind. They count all violations, and list the first MaxFindings.
//
// Not guaranteed. The chain is not a signature: a person who can rewrite the
// whole file can make new hashes. To notice that, keep Report.Chain elsewhere. The
// order of events in two streams is known only by fleet-seq, so a finding that
// depends on that order is a note and never a violation. Events are not signed: a
// forgery that contradicts nothing is not found. Old renewals and takeovers
// of memories are pruned, and what they would prove is noted, too. A missing row of
// memory proves nothing, since seats forget rows. Header and subject bytes that are
// not UTF-8 are exported as U+FFFD.
//
// Concurrency. Reader, Writer, Tally and Auditor belong to one goroutine each.
package audit
