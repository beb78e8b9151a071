package cli

import (
	"time"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

const evidenceFields = `archive { head writtenAt age } backup { takenAt age chain } tokenFiles { same different unknown }`

// fleetEvidence is how far the archive and the backups have come, and whether the nodes accept the same tokens.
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
	// TokenFiles is nil if the node has no file of tokens.
	TokenFiles *model.TokenFiles `json:"tokenFiles,omitempty"`
}

func (f apiFleet) evidenceRows() (rows [][]string) {
	switch a := f.Archive; {
	case a != nil && a.Head != nil:
		rows = append(rows, []string{"archive", humanISO(a.Age) + " ago, head " + display.Text(*a.Head)})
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

	return append(rows, tokenRows(f.TokenFiles)...)
}

// tokenRows has no row if all nodes accept the same tokens.
func tokenRows(files *model.TokenFiles) (rows [][]string) {
	if files == nil {
		return nil
	}
	if len(files.Different) > 0 {
		rows = append(rows, []string{"tokens", "the file on " + list(files.Different) + " differs from that on " + list(files.Same)})
	}
	if len(files.Unknown) > 0 {
		rows = append(rows, []string{"tokens", "could not be compared with " + list(files.Unknown)})
	}
	return rows
}
