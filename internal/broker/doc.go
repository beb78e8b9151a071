// Package broker is the client of the event log: connections to NATS, the
// streams of a fleet, the log on top of them and the log
// clock (docs/design/event-log.md and leases.md).
//
// The packages below this one build on it or serve it: server runs NATS inside a node, bus and peer make requests between
// nodes, blob stores bytes, follow and prune read and trim streams, and damage, vitals and resize decide for the servers.
//
// # What is guaranteed
//
//   - Append and AppendBatch tell refused, exists, busy, unknown and not sent
//     apart (see package events). Nothing is reported as stored that the
//     broker's leader did not acknowledge, or that was not found again by its
//     command id.
//   - Get, Last, Next and Info are answered by the stream's leader.
//   - Log.Last and Facts.Last never answer with less of a subject than this process has
//     seen, be it through a Source, an acknowledgement or a refusal.
//   - Log settles an unknown outcome by writing, never by a read that found
//     nothing.
//   - The in-memory twin answers as the real broker does, fault for fault; one
//     contract suite runs on both.
//
// # What is not
//
//   - A leader that was cut off may answer reads for some seconds (NATS has no
//     leader lease). Only a write that was acknowledged proves anything about now.
//     But Info, Subjects, "none" from Get, and "none" from Last of a write-once stream
//     cover all that this process has written or read, and all before an Outdate.
//   - LastPerSubject and Subscribe are hints. They decide nothing.
//   - Message.At is a broker's wall clock. Nothing here computes with it (L6).
//
// # Concurrency
//
// All methods of Stream, Store, Log and LogClock may be called from any
// goroutine. Callbacks of Follow run on the caller's goroutine, those of
// Subscribe on one goroutine of their own, in order.
package broker
