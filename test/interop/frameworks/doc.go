// Package frameworks tries agents of four frameworks on three real nodes, and kills the node under each. It has only a
// test, which `make interop ONLY=frameworks` runs.
package frameworks
