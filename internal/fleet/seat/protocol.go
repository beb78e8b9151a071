//go:build !tenure_protocol_3

package seat

// Protocol is the version of the rules for holding a lease (V1, V3). It is raised only when the
// rules change in a way that older builds cannot follow.
const Protocol = 4
