package coding

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/job"
)

// DemandOf is demandOf.
var DemandOf = demandOf

// PlaceOnce runs one round of the placer.
func (l *Launcher) PlaceOnce(ctx context.Context) {
	p := &placer{Launcher: l}
	p.round(ctx, l.seat.Jobs())
	p.starts.Wait()
}

// SwapFirstCheckpoint stores the first checkpoint of j.
func (l *Launcher) SwapFirstCheckpoint(ctx context.Context, j job.Record, c job.Checkpoint) error {
	return l.swapCheckpoint(ctx, j, c, 0)
}
