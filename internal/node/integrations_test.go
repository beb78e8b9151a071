package node_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

func withAccounts(every string) []byte {
	return append([]byte("integrations: {accounts: {exec: [sync], every: "+every+"}}\n"), fleettest.Echoes(1, "")...)
}

func integrateWith(check func(ctx context.Context, revision uint64) ([]events.PassFinding, error)) func(*node.Given) {
	return func(g *node.Given) {
		g.Integrate = func(ctx context.Context, _ string, revision, _ uint64) ([]events.PassFinding, error) {
			return check(ctx, revision)
		}
	}
}

func TestIntegrationCadence(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var n atomic.Int32
		ran := make(chan struct{}, 100)
		h := boot(t, f, "a", withAccounts("3m"), integrateWith(func(ctx context.Context, revision uint64) ([]events.PassFinding, error) {
			ran <- struct{}{}
			switch n := n.Add(1); {
			case revision == 2:
				<-ctx.Done()
				return nil, context.Cause(ctx)
			case n <= 4:
				return nil, fmt.Errorf("exit status 1\nattempt %d", n)
			case n <= 6: // the same findings in another order
				return []events.PassFinding{{Problem: fmt.Sprint(n % 2)}, {Problem: fmt.Sprint(1 - n%2)}}, nil
			}
			return nil, nil
		}))
		<-ran
		for i, want := range []time.Duration{30, 60, 120, 180, 180, 180, 15} {
			last := time.Now()
			if want == 15 {
				h.apply(t, withAccounts("1h"))
			}
			if <-ran; time.Since(last).Round(time.Second) != want*time.Second {
				t.Errorf("pass %d came after %v, want %ds", i+2, time.Since(last), want)
			}
		}
		time.Sleep(2*time.Minute + time.Second)
		h.wantAnswer(t, "{integrations{kind state why}}", 200, `[{"kind":"accounts","state":"failed","why":"timed out after 2m0s"}]`)
		var states []events.IntegrationState
		for _, r := range f.History(events.StreamFleet, f.Subjects.Integration("accounts")) {
			states = append(states, r.Event.(events.IntegrationJudged).State)
		}
		if got := fmt.Sprint(states); got != "[failed needs_action ready failed]" {
			t.Errorf("recorded %s, want only the changes", got)
		}
	})
}

func TestDutyAndManualPassesNeverOverlap(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var running, passes, granted, held atomic.Int32
		slow := integrateWith(func(ctx context.Context, _ uint64) ([]events.PassFinding, error) {
			defer running.Add(-1)
			if running.Add(1) > 1 {
				t.Error("VIOLATION: two passes overlap")
			}
			select {
			case <-ctx.Done():
			case <-time.After([]time.Duration{1, 2, 3, 50}[passes.Add(1)%4] * time.Second): // the last outlasts a lease
			}
			return nil, nil
		})
		nodes := []*hosted{
			boot(t, f, "a", withAccounts("15s"), slow), boot(t, f, "b", nil, slow),
			boot(t, f, "c", nil, func(g *node.Given) { g.Config.Node.Roles = []string{"api"} }),
		}
		var operators sync.WaitGroup
		for i, h := range nodes {
			operators.Go(func() {
				random := rand.New(rand.NewPCG(1, uint64(i)))
				for done := 0; done < 3; {
					time.Sleep(time.Duration(5+random.IntN(40)) * time.Second)
					switch err := h.Deps().Integrations.RunPass(t.Context(), "accounts"); {
					case err == nil:
						done++
						granted.Add(1)
					case errcode.Is(err, errcode.Held):
						held.Add(1)
					default:
						t.Error(err)
						return
					}
				}
			})
		}
		operators.Wait()
		if held.Load() == 0 || passes.Load() <= granted.Load() {
			t.Errorf("%d passes, %d of them manual, %d refused; want some of each", passes.Load(), granted.Load(), held.Load())
		}
	})
}

func TestPassDiesWithItsLease(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var running atomic.Bool
		a := boot(t, f, "a", withAccounts("1h"), integrateWith(func(ctx context.Context, _ uint64) ([]events.PassFinding, error) {
			running.Store(true)
			defer running.Store(false)
			<-ctx.Done()
			return nil, errors.New("killed")
		}))
		f.Until(running.Load)
		b := boot(t, f, "b", nil, integrateWith(func(context.Context, uint64) ([]events.PassFinding, error) {
			if running.Load() {
				t.Error("the pass outlived its lease")
			}
			return nil, nil
		}))
		b.wantAnswer(t, "{integrations{state since}}", 200, `{"state":"unknown","since":null}`)
		a.twin.Conn.Faults.CutOff(true)
		time.Sleep(90 * time.Second)
		a.twin.Conn.Faults.CutOff(false)
		time.Sleep(time.Minute)
		if got := f.History(events.StreamFleet, f.Subjects.Integration("accounts")); len(got) != 1 || got[0].Meta.Source.NodeID() != "b" {
			t.Errorf("got %+v, want b's result alone", got)
		}
	})
}
