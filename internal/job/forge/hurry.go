package forge

import (
	"context"
	"errors"
	"fmt"
	"time"
)

type hurryKey struct{}

// Hurry gives each list that any reader of a repository can lengthen, such as an issue's history, so much time.
// One that the forge does not deliver by then counts as ErrTooLong, so that a flood leaves time for the write that follows.
func Hurry(ctx context.Context, limit time.Duration) context.Context {
	return context.WithValue(ctx, hurryKey{}, limit)
}

// floodable is list for such a list.
func floodable[T any](ctx context.Context, c *Client, path string, how paging) ([]T, error) {
	limit, hurried := ctx.Value(hurryKey{}).(time.Duration)
	if !hurried {
		return list[T](ctx, c, path, how)
	}

	brief, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	all, err := list[T](brief, c, path, how)
	if tooSlow := brief.Err() != nil && ctx.Err() == nil; tooSlow && MayBeFlood(err) {
		return nil, fmt.Errorf("%w: %w", ErrTooLong, err)
	}

	return all, err
}

// MayBeFlood reports whether a list may have failed for its size: the forge has given no other reason.
func MayBeFlood(err error) bool {
	return err != nil && !errors.As(err, new(*LimitError)) && !errors.As(err, new(*RefusedError))
}
