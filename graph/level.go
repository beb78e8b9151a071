package graph

import (
	"cmp"
	"context"
	"net/http"
	"strconv"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// UpgradeFleet raises the feature level.
func (m mutationResolver) UpgradeFleet(ctx context.Context, dryRun *bool, reason *string) (model.OperationResult, error) {
	return m.operate(ctx, asked(*cmp.Or(reason, new("upgrade")), dryRun), operation.UpgradeFleet{})
}

// level returns the feature level as of the reading.
func (r *reading) level(ctx context.Context) (int, error) {
	var newest projections.Company
	err := r.read(ctx, func(reader projections.Reader) (err error) {
		newest, _, err = reader.Company()
		return err
	})
	return level.Reported(newest.Level), err
}

// withLevel tells callers the highest level that this node supports. The command line of release 0.6.0 sends no files
// to a node that does not tell it.
func withLevel(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(level.Header, strconv.Itoa(level.Max))
		next(w, r)
	}
}
