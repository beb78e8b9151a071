package audit

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

// BackupHeader is what a backup adds to the header of an export.
type BackupHeader struct {
	TakenAt   time.Time     `json:"taken_at"`
	Level     int           `json:"level"`
	LeaseTTL  events.Millis `json:"lease_ttl_ms"`
	Floor     uint64        `json:"epoch_floor,omitempty"` // of an earlier restore
	LostFiles int           `json:"lost_files,omitempty"`  // whose bytes the fleet no longer had
}

// HeaderBroken reports whether the header does not match its own hash.
func (r *Reader) HeaderBroken() bool { return r.broken }
