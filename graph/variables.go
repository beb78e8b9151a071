package graph

import (
	"context"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/bodylimit"
)

var errTooManyValues = &model.Error{
	Code:    model.TooComplex,
	Message: "the variables have too many values; send fewer in one request",
}

// reserve takes room for the decoded values of a request, until release is called. Only mail needs many, so a token
// that cannot send any gets no more than every request may have.
func (a *api) reserve(ctx context.Context, body []byte) (release func(), err error) {
	switch n := bodylimit.Weight(body); {
	case n <= bodylimit.Light:
		return func() {}, nil
	case n > bodylimit.MaxWeight, callerOf(ctx).maySend() != nil:
		return nil, errTooManyValues
	default:
		return a.decoded.take(ctx, n)
	}
}
