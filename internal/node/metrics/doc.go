// Package metrics counts what a node does and serves it in the Prometheus text
// format. docs/reference/metrics.md lists all of it; a test keeps the page true.
//
// Guaranteed. Each Set has a registry of its own, so that two nodes in one
// process do not mix. Label values come from closed sets, but for the build's
// version, for placement groups and MCP servers, of which maxGroups have series of
// their own, and for seats, of which maxSeats have; nothing is labelled by event
// or process. A scrape asks this process
// alone: it waits for no log, no broker and no disk.
//
// Not guaranteed. Counters start at zero with the process. The numbers of seats are
// what this node believes; to find out who holds a seat, ask the API.
//
// Concurrency. All methods may be called from any goroutine and do not block,
// but for Read, which is called once, before the first scrape.
package metrics
