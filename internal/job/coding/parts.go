package coding

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Parts divides what the caps have left among running launches; *meter.Meter does.
type Parts interface {
	LaunchPart(ctx context.Context, seat, id string, used events.Usage) (budget.Part, error)
	LaunchOver(id string)
}

// A giver keeps the model proxy of one launch supplied with parts of the room. It belongs to one goroutine.
type giver struct {
	*Launcher
	ref     sandbox.Ref
	charged events.Usage
	given   *budget.Part // nil until the proxy has got one from this giver
}

// giveParts renews the part of the launch of j, until ctx ends. A part that was fixed at the start would either cut a launch short
// while the cap has room, or leave nothing for the next launch.
func (l *Launcher) giveParts(ctx context.Context, j job.Record) {
	if l.Parts == nil || j.Spec.Model == nil {
		return
	}

	g := &giver{Launcher: l, ref: Ref(j, j.Sandbox)}
	defer l.Parts.LaunchOver(g.ref.ID)
	for pause := time.Duration(0); retry.Sleep(ctx, pause); {
		before := g.charged
		g.renew(ctx)

		pause = followEvery
		if g.given == nil || g.charged != before { // it may be waiting
			pause = minBackoff
		}
	}
}

// renew charges what the launch has used, and gives it its next part. After a failure, the last one stands. The polls have no TTL,
// so that they do not admit the model proxy.
func (g *giver) renew(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()

	if g.given == nil || *g.given != budget.Whole {
		g.chargeSoFar(ctx, g.ref, &g.charged)
	}

	part, err := g.Parts.LaunchPart(ctx, g.ref.Seat, g.ref.ID, g.charged)
	if err != nil || (g.given != nil && *g.given == part) {
		return
	}

	ref := g.ref
	ref.Part = &part
	if status, err := g.Sandboxes.Poll(ctx, ref, 0); err == nil && status.State != sandbox.Missing { // it may be yet to start
		g.given = &part
	}
}
