package cli

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/plain"
)

// Asked alone, since these are read from the log's leader, and the rest of the fleet can be shown without one.
const evidenceQuery = `query { fleet { archive { head writtenAt age } backup { takenAt age chain } } }`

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

// askEvidence adds the archive and the newest backup to f, unless the node is too old to know of them.
func (f *apiFleet) askEvidence(ctx context.Context, cl *client.Client) error {
	got, unseen, err := askPart[struct{ Fleet fleetEvidence }](ctx, cl, evidenceQuery, nil)
	if errors.As(err, new(*client.TooOldError)) {
		return nil
	}
	if refused, is := errors.AsType[*client.APIError](err); is && refused.Extensions.Code == client.CodeUnavailable {
		unseen = err
	} else if err != nil {
		return err
	}

	f.fleetEvidence = got.Fleet
	if unseen != nil {
		f.EvidenceUnknown = true
		cl.Warn("the archive or the newest backup cannot be seen: " + unseen.Error())
	}

	return nil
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
