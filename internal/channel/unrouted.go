package channel

import (
	"context"
	"maps"
	"time"
)

const (
	whyUnrouted = "given up after 24 hours: this node could not read whether the seat has that channel"

	// forgetUnrouted is far more than maxRecheck. A post that is not offered for so long has been sent, or its seat has moved.
	forgetUnrouted = time.Hour
)

// An unroutedPost waits because its node cannot tell whether the seat has the channel.
type unroutedPost struct{ since, offered time.Time }

// awaitRoute is Deliver for such a post. It sends nothing, and gives the post up once this process has waited for GiveUpAfter.
func (o *Outbox) awaitRoute(ctx context.Context, c Channel, p Post) (again time.Time, failed error) {
	if o.unroutedFor(p.Key()) >= GiveUpAfter && p.fence() == nil {
		end := posting{Post: p, outbox: o, channel: c, traits: c.Traits(), progress: progress{ended: true, why: whyUnrouted}}
		_, _ = end.advance(ctx) // after an error the post has not ended, and is offered again

		if ended, failed := o.ended(ctx, c, []Post{p}); ended {
			return time.Time{}, failed
		}
	}

	return time.Now().Add(maxRecheck), nil
}

// unroutedFor notes that a post still has no route, and returns for how long that has been so.
func (o *Outbox) unroutedFor(key string) time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()

	now := time.Now()
	p := o.unrouted[key]
	if now.Sub(p.offered) > forgetUnrouted {
		maps.DeleteFunc(o.unrouted, func(_ string, other unroutedPost) bool { return now.Sub(other.offered) > forgetUnrouted })
		p.since = now
	}

	p.offered = now
	o.unrouted[key] = p

	return now.Sub(p.since)
}
