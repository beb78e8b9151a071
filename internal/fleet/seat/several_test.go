package seat_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestSeatsOfAPassAreAcquiredApart proves that of seats which a pass acquires
// together one that fails, panics or hangs is given back alone, and that those which
// failed are tried behind the others from then on.
func TestSeatsOfAPassAreAcquiredApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		all := handles(40)
		f.Seats(all...)
		bad := []string{"s03", "s17", "s31"}
		hook := &hooks{}
		hook.on("up tools", func(ctx context.Context, handle string) error {
			switch handle {
			case "s03":
				return errors.New("no such tool")
			case "s17":
				panic("a bad hook")
			case "s31":
				<-ctx.Done()
				return ctx.Err()
			}
			return nil
		})
		a := f.Start(seattest.Config{ID: "a", Parts: hook.parts("tools")})
		took := f.Until(func() bool {
			return !slices.ContainsFunc(all, func(handle string) bool {
				return admitted(a, handle) == slices.Contains(bad, handle)
			})
		})
		if took > 2*time.Minute { // for one of them the pass waits for the one that hangs, and not again
			t.Errorf("the other seats run after %v", took)
		}
		f.Until(func() bool { return len(f.Reasons("s31")) > 0 })
		for _, handle := range all {
			got := f.Reasons(handle)
			if slices.Contains(bad, handle) != slices.Contains(got, events.ReasonAcquireFailed) {
				t.Errorf("%s was released for %v", handle, got)
			}
		}
	})
}

// TestDrainDuringABatch proves that a node that is told to stop while it brings up
// the seats of a pass keeps none of them (P6).
func TestDrainDuringABatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		all := handles(40)
		f.Seats(all...)
		hook := &hooks{}
		var brought atomic.Int64
		hook.on("up tools", func(ctx context.Context, _ string) error {
			if brought.Add(1) > 24 { // in the middle of the second batch
				<-ctx.Done()
			}
			return ctx.Err()
		})
		a := f.Start(seattest.Config{ID: "a", Parts: hook.parts("tools")})
		f.Until(func() bool { return brought.Load() > 30 })
		a.Stop()
		for _, handle := range all {
			if claims, releases := len(f.Tenures(handle)), len(f.Reasons(handle)); claims != releases {
				t.Errorf("%s was claimed %d times and released %d times", handle, claims, releases)
			}
		}
	})
}

// TestStopDuringUnansweredClaims proves that seats whose claims were not answered before
// a node was told to stop are given back by it, and not left to lapse (L4).
func TestStopDuringUnansweredClaims(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		a := f.Start(seattest.Config{ID: "a"})
		f.Until(func() bool { return a.Host.Ready() == nil })
		all := handles(4)
		for _, handle := range all {
			a.Conn.Faults.DropAnswer(events.StreamFleet, f.Subjects.Tenure(events.SeatLease(handle)), 47) // until the log gives up
		}
		f.Seats(all...)
		f.Until(func() bool { return len(f.Tenures("s00")) > 0 })
		a.Stop()
		for _, handle := range all {
			if owner, epoch := standing(t, f, handle); owner != "" {
				t.Errorf("%s is still %s's at epoch %d", handle, owner, epoch)
			}
		}
	})
}

// TestCordonDuringABatch proves that seats which were won before a cordon and wait for
// their place are not brought up after it (P6).
func TestCordonDuringABatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats(handles(200)...)
		hook := &hooks{}
		var brought atomic.Int64
		full, goOn := make(chan struct{}), make(chan struct{})
		hook.on("up tools", func(context.Context, string) error {
			if n := brought.Add(1); n > 28 { // the batches before were of 4, 8 and 16
				if n == 44 {
					close(full)
				}
				<-goOn
			}
			return nil
		})
		a := f.Start(seattest.Config{ID: "a", Parts: hook.parts("tools"), Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: true}})
		<-full
		if err := a.Host.Cordon(t.Context(), true); err != nil {
			t.Fatal(err)
		}
		close(goOn)
		f.Advance(ttl)
		if n := brought.Load(); n != 44 {
			t.Errorf("%d seats were brought up, want the 44 that were on their way", n)
		}
		if n := len(a.Host.Held()); n != 44 {
			t.Errorf("%d seats are here, want 44", n)
		}
	})
}

// TestStandingViewCostsLittle proves that a node whose view stands still, so that no
// gate can be judged, tries a seat now and then and not the whole company, over and
// over: each try is two events that every view has to read (V1).
func TestStandingViewCostsLittle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		all := handles(200)
		f.Seats(all...)
		hook := &hooks{}
		var brought atomic.Int64
		some, goOn := make(chan struct{}), make(chan struct{})
		hook.on("up tools", func(context.Context, string) error {
			if brought.Add(1) == 12 {
				close(some)
				<-goOn
			}
			return nil
		})
		a := f.Start(seattest.Config{ID: "a", Parts: hook.parts("tools"), Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: true}})
		<-some
		a.Conn.Faults.Deafen(true)
		close(goOn)
		f.Advance(2 * time.Minute)
		claims := 0
		for _, handle := range all {
			claims += len(f.Tenures(handle))
		}
		if claims > 12+16+32+24 { // what was in flight, a wave that may begin before the view stands, and one in each of two dozen passes
			t.Errorf("%d claims in two minutes", claims)
		}
		a.Conn.Faults.Deafen(false)
		holds(f, []*seattest.Node{a}, len(all))
	})
}

// perPass counts the seats that each pass claimed.
type perPass struct {
	mu   sync.Mutex
	now  int
	each []int
}

func (p *perPass) Took(s seat.Step, how seat.Outcome, _ time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s == seat.StepClaim && how == seat.OutcomeDone {
		p.now++
	}
}

func (p *perPass) Swept(seat.Swept) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.now > 0 {
		p.each = append(p.each, p.now)
	}
	p.now = 0
}

func (*perPass) Received(time.Duration) {}

func (*perPass) Denied(seat.Gate, seat.Denial) {}

// TestAdaptivePassesGrow proves that a node that comes up leaves in its first pass
// something to those that it does not see yet, and takes twice as much in each that
// follows (P2).
func TestAdaptivePassesGrow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		all := handles(1100)
		f.Seats(all...)
		pass := &perPass{}
		a := f.Start(seattest.Config{ID: "a", Observe: pass, Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: true}})
		holds(f, []*seattest.Node{a}, len(all))
		f.Advance(10 * time.Second)
		pass.mu.Lock()
		defer pass.mu.Unlock()
		if want := []int{512, 588}; !slices.Equal(pass.each, want) {
			t.Errorf("the passes claimed %v, want %v", pass.each, want)
		}
	})
}
