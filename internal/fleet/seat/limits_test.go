package seat_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// slow is a part that takes so long for each seat.
func slow(each time.Duration) func(*seattest.Node) []component.Part {
	return func(*seattest.Node) []component.Part {
		return []component.Part{seattest.Part{Called: "tools", OnUp: func(ctx context.Context, _ component.Held) error {
			select {
			case <-time.After(each):
			case <-ctx.Done():
			}
			return nil
		}}}
	}
}

// TestAdaptiveLimits proves that an adaptive node claims as much in a pass as fits
// into half an interval by what its seats take to set up, never less than the
// floor, and that a fixed one claims exactly its limit (P2).
func TestAdaptiveLimits(t *testing.T) {
	const company, sweep = 60, 5 * time.Second
	for name, c := range map[string]struct {
		adaptive bool
		each     time.Duration
		want     int // seats claimed in the first pass
	}{
		"fixed":                 {false, 0, 4},
		"adaptive, fast seats":  {true, 0, company},
		"adaptive, 100 ms each": {true, 100 * time.Millisecond, company},
		"adaptive, 1 s each":    {true, time.Second, 4 + 8 + 16}, // batches double, and are set up 16 at once
		"adaptive, 10 s each":   {true, 10 * time.Second, 4},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := seattest.New(t, ttl)
				f.Seats(handles(company)...)
				pass := &firstPass{}
				f.Start(seattest.Config{
					ID: "a", Parts: slow(c.each), Sweep: sweep, Observe: pass,
					Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: c.adaptive},
				})
				f.Until(func() bool { return pass.claimed.Load() > 0 })
				if got := int(pass.claimed.Load()); got != c.want {
					t.Errorf("the first pass claimed %d of %d seats, want %d", got, company, c.want)
				}
			})
		})
	}
}

// distant takes three seconds for a batch of claims, whatever its size.
type distant struct {
	seat.Leases
	sizes chan int
}

func (d distant) ClaimEach(ctx context.Context, cs []commands.Claiming, unseen commands.Unseen) []commands.Claimed {
	d.sizes <- len(cs)
	<-time.After(3 * time.Second)
	return d.Leases.ClaimEach(ctx, cs, unseen)
}

func TestSlowBatchesGrowWhileTheyAreInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const seats = 4 + 16 + 20 + 24
		f, sizes := seattest.New(t, ttl), make(chan int, seats)
		f.Seats(handles(seats)...)
		f.Start(seattest.Config{
			ID: "a", Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: true},
			Leases: func(l seat.Leases) seat.Leases { return distant{l, sizes} },
		})
		for _, want := range []int{4, 16, 20, 24} {
			if got := <-sizes; got != want {
				t.Fatalf("a batch had %d seats, want %d", got, want)
			}
		}
	})
}

// quiet answers no claim of a seat: the log is away.
type quiet struct {
	seat.Leases
	asked atomic.Int64
}

func (q *quiet) ClaimEach(_ context.Context, cs []commands.Claiming, _ commands.Unseen) []commands.Claimed {
	q.asked.Add(1)
	out := make([]commands.Claimed, len(cs))
	for i := range out {
		out[i].Err = events.ErrUnavailable
	}
	return out
}

// TestPassEndsWhenTheLogIsAway proves that a pass asks a log that does not answer
// once, for one batch, and not for every seat: each asking waits, and the pass would
// go on for minutes with what it saw at its start (P5).
func TestPassEndsWhenTheLogIsAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats(handles(50)...)
		claims := &quiet{}
		f.Start(seattest.Config{ID: "a", Leases: func(l seat.Leases) seat.Leases { claims.Leases = l; return claims }})
		f.Advance(time.Minute)
		if n := claims.asked.Load(); n < 10 || n > 14 {
			t.Errorf("%d claims were tried in a minute, want one in each of its 12 passes", n)
		}
	})
}

// firstPass counts the seats of the first pass that claimed any.
type firstPass struct{ won, claimed atomic.Int64 }

func (p *firstPass) Took(s seat.Step, how seat.Outcome, _ time.Duration) {
	if s == seat.StepClaim && how == seat.OutcomeDone {
		p.won.Add(1)
	}
}

func (p *firstPass) Swept(seat.Swept) { p.claimed.CompareAndSwap(0, p.won.Load()) }

func (*firstPass) Received(time.Duration) {}

func (*firstPass) Denied(seat.Gate, seat.Denial) {}
