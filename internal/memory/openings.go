package memory

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/internal/lib/coalesce"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// openFor bounds one batch of takeovers.
const openFor = 15 * time.Second

// openings takes memories over, many with one batch.
type openings = coalesce.Batcher[commands.Tenure, commands.Opened]

func newOpenings(shell *commands.Shell) *openings {
	return coalesce.NewBatcher(func(ctx context.Context, tenures []commands.Tenure) []commands.Opened {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), openFor) // others share the batch
		defer cancel()
		return shell.OpenMemories(retry.Patient(ctx), tenures)
	})
}
