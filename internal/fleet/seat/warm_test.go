package seat_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// moved starts a node that holds dev and one that does not, whose parts are those,
// and asks the first to hand dev to the second.
func moved(t *testing.T, f *seattest.Fleet, parts func(*seattest.Node) []component.Part) (a, b *seattest.Node) {
	t.Helper()
	f.Seats("dev", "ops")
	a = f.Start(seattest.Config{ID: "a"})
	holds(f, []*seattest.Node{a}, 2)
	b = f.Start(seattest.Config{ID: "b", Limits: seat.Limits{Claim: 1}, Parts: parts})
	f.Until(func() bool { return b.Host.Ready() == nil })
	f.Advance(time.Second)
	if _, _, err := a.Host.Move(t.Context(), "dev", 0, "b", "ops@acme.example"); err != nil {
		t.Fatal(err)
	}
	return a, b
}

// TestWarmBeforeTheClaim proves that a handoff's target prepares every part while
// the source still has the seat, and that what is ready there ends only once the seat
// is established (docs/design/leases.md).
func TestWarmBeforeTheClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, hook := seattest.New(t, ttl), &hooks{}
		var ready context.Context
		var a *seattest.Node
		hook.on("warm tools", func(ctx context.Context, handle string) error {
			if handle != "dev" {
				return nil // moved when the test is over
			}
			ready = ctx
			f.Advance(time.Second)
			if owner, _ := standing(t, f, handle); owner != a.Self {
				t.Errorf("%q has the seat while its target prepares", owner)
			}
			return nil
		})
		hook.on("up memory", func(context.Context, string) error { return ready.Err() })
		a, b := moved(t, f, func(n *seattest.Node) []component.Part { return hook.parts("tools", "memory")(n) })
		f.Until(func() bool { return slices.Contains(b.Host.Held(), "dev") && ready.Err() != nil })
		want := []string{"warm tools dev", "warm memory dev", "up tools dev@2", "up memory dev@2"}
		if got := hook.calls(); !slices.Equal(got, want) {
			t.Errorf("told %q, want %q", got, want)
		}
	})
}

// TestNotReady proves that a seat stays where it is while its target cannot prepare
// it, that the target says why, and that nothing stays ready there once the handoff is over.
func TestNotReady(t *testing.T) {
	for name, warm := range map[string]func(context.Context, string) error{
		"fails":  func(context.Context, string) error { return errors.New("no disk") },
		"panics": func(context.Context, string) error { panic("boom") },
		"hangs":  func(ctx context.Context, _ string) error { <-ctx.Done(); return nil },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, hook := seattest.New(t, ttl), &hooks{}
				var ready context.Context
				hook.on("warm tools", func(ctx context.Context, _ string) error { ready = ctx; return nil })
				hook.on("warm memory", warm)
				a, b := moved(t, f, hook.parts("tools", "memory"))
				f.Until(func() bool {
					if !admitted(a, "dev") {
						t.Fatal("the seat was given up")
					}
					count, _ := handoffs(f)
					return count["handoff-abandoned"] == 1
				})
				if n := len(hook.calls()) / 2; n > 10 { // the next handoff may have begun, too
					t.Errorf("the target tried %d times in a minute to prepare it", n)
				}
				if b.Log.Count("seat_target_not_ready", "seat=dev") != 1 {
					t.Errorf("the target does not say once why it cannot take the seat:\n%s", b.Log)
				}
				f.Advance(time.Second)
				if ready.Err() == nil {
					t.Error("what the target had ready outlives the handoff")
				}
			})
		})
	}
}
