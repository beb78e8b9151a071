package tool

import "context"

type fenceKey struct{}

// WithFence returns a context for a call that may begin only while fence returns nil.
func WithFence(ctx context.Context, fence func() error) context.Context {
	return context.WithValue(ctx, fenceKey{}, fence)
}

// Fenced returns why the call may no longer begin, or nil if it may. A tool that has waited asks just before it sends:
// the context of a call can outlive the seat's lease.
func Fenced(ctx context.Context) error {
	if fence, ok := ctx.Value(fenceKey{}).(func() error); ok {
		return fence()
	}
	return nil
}
