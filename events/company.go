package events

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/seat-tenure/tenure/events/level"
)

// CompanyApplied is one revision of the company, whole.
type CompanyApplied struct {
	Revision uint64 `json:"revision"`
	Name     string `json:"name"`
	Digest   string `json:"digest"`   // of the document as written
	Document []byte `json:"document"` // gzipped
	Roster   []byte `json:"roster"`   // gzipped JSON of Seats, for readers that need no more
	Kept

	Seats []RosterSeat `json:"-"` // Roster, unpacked by Decode and packed by Encode
	// Level is the fleet's feature level from this revision on; 0 means 1. It is stored as the event's
	// schema version, so that builds of a lower level refuse the revision.
	Level int `json:"-"`
}

// RosterSeat is a seat an agent works on, as routing and placement need it (G1).
type RosterSeat struct {
	Handle  string            `json:"handle"`
	AgentID string            `json:"agent_id"`
	Title   string            `json:"title,omitempty"`
	Node    string            `json:"node,omitempty"`   // placement pinned to a node id
	Labels  map[string]string `json:"labels,omitempty"` // placement by label selector
	// LeaseTTL is the role's lease_ttl, or 0. Only nodes of release 0.6.0 and before read it.
	LeaseTTL Millis `json:"lease_ttl_ms,omitempty"`
}

func (e CompanyApplied) validate() error {
	if e.Level > level.Max {
		return fmt.Errorf("feature level %d is above this build's, %d", e.Level, level.Max)
	}
	return errors.Join(positive("revision", e.Revision), present("name", e.Name), present("digest", e.Digest))
}

// versionOf returns the schema version that e is written with.
func (r *entry) versionOf(e Event) int {
	if c, ok := e.(CompanyApplied); ok {
		return level.Reported(c.Level)
	}
	return r.version
}

// reads parses a schema version, and reports whether this build reads it.
func (r *entry) reads(text string) (version int, ok bool) {
	version, _ = strconv.Atoi(text)
	return version, version >= 1 && version <= r.version && strconv.Itoa(version) == text
}
