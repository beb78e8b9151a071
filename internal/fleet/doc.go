// Package fleet groups the packages below it, and has no code.
//
// This area owns what nodes share besides the event log: the feature level, streams, blobs and requests between
// nodes. Start reading at fleet/level, then fleet/peer.
package fleet
