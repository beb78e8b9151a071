package jobhost

import (
	"context"

	"github.com/seat-tenure/tenure/internal/job"
)

var (
	TellOthers     = (*Deps).tellOthers
	DropUnfinished = (*Deps).dropUnfinished
)

// StoreNew writes the first version of a job of a seat that is up.
func (h *Host) StoreNew(ctx context.Context, j job.Record) error {
	_, err := h.of(j.Handle).store(ctx, j, "")
	return err
}
