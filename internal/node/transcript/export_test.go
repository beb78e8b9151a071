package transcript

import (
	"context"

	"github.com/seat-tenure/tenure/graph"
)

// Limits that tests go to.
const (
	MaxEntries = maxEntries
	MaxSeat    = maxSeat
	MaxAll     = maxAll
)

func (t *Transcripts) Since(seat string, after uint64, most int) []graph.TranscriptEntry {
	return t.since(seat, after, most)
}

func (t *Transcripts) Await(ctx context.Context, seat string, after uint64) {
	t.await(ctx, seat, after)
}
