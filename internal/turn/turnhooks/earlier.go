package turnhooks

import "context"

// Said is what a seat remembers of one turn, in the form that an episode has.
type Said struct{ Asked, Answered string }

type earlierKey struct{}

// WithEarlier lets a turn.DocumentsFunc read the earlier turns of the conversation. read
// is called only on demand, so a seat without documents pays nothing for it.
func WithEarlier(ctx context.Context, read func() []Said) context.Context {
	return context.WithValue(ctx, earlierKey{}, read)
}

// Earlier returns those turns, the oldest first.
func Earlier(ctx context.Context) []Said {
	if read, given := ctx.Value(earlierKey{}).(func() []Said); given {
		return read()
	}

	return nil
}
