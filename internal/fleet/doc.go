// Package fleet groups the packages below it, and has no code.
//
// This area owns what nodes share besides leases: the feature level, the streams and how to follow and prune them,
// blobs, and requests between nodes. Start reading at fleet/level, then fleet/peer.
package fleet
