package events

import (
	"errors"
	"strings"
)

// IntegrationState is the result of an integration's pass.
type IntegrationState string

// States of an integration.
const (
	IntegrationUnknown     IntegrationState = "unknown" // no pass yet; never stored
	IntegrationReady       IntegrationState = "ready"
	IntegrationNeedsAction IntegrationState = "needs_action"
	IntegrationFailed      IntegrationState = "failed"
)

// PassFinding is something about an integration that a person has to fix.
type PassFinding struct {
	Seat    string `json:"seat"` // "" if it concerns no single seat
	Problem string `json:"problem"`
	Fix     string `json:"fix"`
}

// IntegrationJudged records a pass whose result differs from the one before.
// Epoch and Owner are those of its ProvisionLease.
type IntegrationJudged struct {
	Kind     string           `json:"-"`
	Epoch    uint64           `json:"epoch"`
	Owner    Incarnation      `json:"owner"`
	Revision uint64           `json:"revision"`
	State    IntegrationState `json:"state"`
	Findings []PassFinding    `json:"findings,omitempty"`
	Why      string           `json:"why,omitempty"` // of a failed pass
	Kept
}

func (e IntegrationJudged) validate() error {
	return errors.Join(tenure(e.Epoch, e.Owner), present("state", string(e.State)))
}

const atIntegration = "fleet.integration.{Kind}"

// Integration is the subject of an integration's results.
func (s Subjects) Integration(kind string) string { return s.at(atIntegration, kind) }

const provisionPrefix = "setup-provision-"

// OfPass reports whether subject belongs to a ProvisionLease. Unlike those of other leases, its old events are pruned.
func OfPass(subject string) bool {
	return strings.Contains(subject, ".fleet.lease.worker."+provisionPrefix)
}

// ProvisionLease is the lease that each pass of an integration holds. A name
// that would be too long ends in a digest.
func ProvisionLease(kind string) Lease {
	id := provisionPrefix + kind
	if len(id) > maxToken {
		id = id[:maxToken-16] + Digest(kind)[:16]
	}
	return Lease{KindWorker, id}
}
