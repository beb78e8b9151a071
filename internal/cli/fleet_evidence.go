package cli

import (
	"time"

	"github.com/seat-tenure/tenure/plain"
)

const evidenceFields = `archive { head writtenAt age } backup { takenAt age chain }`

// fleetEvidence is how far the archive and the backups have come.
type fleetEvidence struct {
	// Archive is nil if the company has none. Its fields are nil before the first segment.
	Archive *struct {
		Head      *string    `json:"head"`
		WrittenAt *time.Time `json:"writtenAt"`
		Age       *string    `json:"age"`
	} `json:"archive,omitempty"`
	// Backup is nil if none is on record.
	Backup *struct {
		TakenAt time.Time `json:"takenAt"`
		Age     string    `json:"age"`
		Chain   string    `json:"chain"`
	} `json:"backup,omitempty"`
}

func (f apiFleet) evidenceRows() (rows [][]string) {
	switch a := f.Archive; {
	case a != nil && a.Head != nil:
		rows = append(rows, []string{"archive", humanISO(a.Age) + " ago, head " + plain.Text(*a.Head)})
	case a != nil:
		rows = append(rows, []string{"archive", "no segment yet; see `tenure duty ls`"})
	case f.EvidenceUnknown:
		rows = append(rows, []string{"archive", unknown})
	}

	switch {
	case f.Backup != nil:
		rows = append(rows, []string{"backup", humanISO(&f.Backup.Age) + " ago"})
	case f.EvidenceUnknown:
		rows = append(rows, []string{"backup", unknown})
	case f.Archive != nil: // a fleet that is only tried out needs no reminder
		rows = append(rows, []string{"backup", "none on record"})
	}

	return rows
}
