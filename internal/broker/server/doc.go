// Package server runs a NATS server inside a node, and looks after it. The event log's client, package broker, knows it
// only as a broker.LocalServer.
//
//   - Start checks the store before NATS opens it. It refuses another server's log (claim.go), replaces a damaged one
//     (mend.go), and lets an empty one into its cluster only when that is safe (join.go, admit.go).
//   - Watch checks the files and the disk while the server runs, and exchanges the results with the other
//     servers (watch_*.go, panel.go). The decisions are in the packages damage and vitals.
//   - From Start to Shutdown, an elector watches the links, replaces a lost leader early, and keeps a server that is cut off from
//     campaigning (elect.go, raft_private.go). The decisions are in package election.
//   - Members, RemoveMember, MoveLead and GatherLeaders show and change who votes and who leads.
//
// A scout is a server that is started without JetStream: it has routes to the others, but neither a store nor a vote.
package server
