package admin

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

type expiryKey struct{}

// within returns a context that carries the time after which the command must not begin.
func within(ctx context.Context, e bus.Expiry) context.Context {
	return context.WithValue(ctx, expiryKey{}, e)
}

// whileAsked lets a command begin for as long as the API's caller waits.
func whileAsked(ctx context.Context, now clock.Source) context.Context {
	deadline, bounded := ctx.Deadline()
	if !bounded {
		return ctx
	}
	return within(ctx, bus.ExpiresIn(time.Until(deadline), now))
}

// inTime refuses a command that comes too late. Call it just before carrying out the command:
// after a pause of the process, ctx ends late or does not count the time.
func inTime(ctx context.Context) error {
	e, _ := ctx.Value(expiryKey{}).(bus.Expiry)
	return e.Check()
}
