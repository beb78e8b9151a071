package node_test

import (
	"bytes"
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// choosy runs on a node only if check finds nothing missing there.
type choosy struct {
	runner.Echo
	check func() error
}

func (c choosy) Traits() runner.Traits {
	return runner.Traits{Check: func(context.Context) error { return c.check() }}
}

// retitled applies a revision in which all clerks are writers.
func (h *hosted) retitled(t *testing.T) {
	t.Helper()
	_, next, err := roster.Pack("company.yaml", bytes.ReplaceAll(fleettest.Echoes(1, ""), []byte("Clerk"), []byte("Writer")))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := h.Shell().Apply(t.Context(), next); err != nil {
		t.Fatal(err)
	}
}

var errNoProgram = errors.New("no such program")

// TestRevisionWhileASeatComesUp proves that a node gives a seat back whose agent it cannot run, even if the
// revision with that agent came after the node had looked at the agent and before the seat was up.
func TestRevisionWhileASeatComesUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		looked, goOn := make(chan struct{}, 1), make(chan struct{})
		h := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), func(g *node.Given) {
			g.Runner = func(role company.Role) runner.Runner {
				return choosy{check: func() error {
					if role.Title != "Clerk" {
						return errNoProgram
					}
					looked <- struct{}{}
					<-goOn
					return nil
				}}
			}
		})
		<-looked
		h.retitled(t)
		time.Sleep(10 * time.Second) // the node has looked at the revision
		close(goOn)
		fleettest.Eventually(t, 30*time.Second, "the node gives the seat back", func() bool { return h.logs.Count(`msg=seat_agent_missing .*no such program`) > 0 })
		time.Sleep(10 * time.Second)
		if n := h.held(); n > 0 {
			t.Error("the node runs the seat")
		}
		if n := h.logs.Count(`msg=seat_detached .*reason=unprepared`); n != 1 {
			t.Errorf("the seat was given back for that reason %d times, want once", n)
		}
	})
}

// TestRevisionWhileASeatMoves proves the same of a handoff: its target looked at the agent while the source
// still ran the seat.
func TestRevisionWhileASeatMoves(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) {
			g.Runner = func(company.Role) runner.Runner { return runner.Echo{Delay: 20 * time.Second} }
		})
		awaitShares(t, 30*time.Second, []*hosted{a}, 1)
		looked := make(chan struct{}, 1)
		b := boot(t, f, "b", nil, func(g *node.Given) {
			g.Runner = func(role company.Role) runner.Runner {
				return choosy{check: func() error {
					if role.Title != "Clerk" {
						return errNoProgram
					}
					looked <- struct{}{}
					return nil
				}}
			}
		})
		seat := fleettest.SeatName(0)
		if err := post(t.Context(), a.Shell(), seat, "e1"); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, 30*time.Second, "the seat moves", func() bool {
			_, _, err := a.Host().Move(t.Context(), seat, 0, "b", "ops")
			return err == nil
		})
		<-looked
		a.retitled(t)
		time.Sleep(time.Minute)
		if n := b.held(); n > 0 {
			t.Error("the target runs the seat")
		}
	})
}

// TestFewChecksDuringALongTurn proves that a node seldom looks at the agent of a seat that it can run no more, and
// that waits for its turn in flight to leave: each look may ask a vault.
func TestFewChecksDuringALongTurn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var looks atomic.Int32
		a := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) {
			g.Runner = func(role company.Role) runner.Runner {
				return choosy{runner.Echo{Delay: 10 * time.Minute}, func() error {
					if role.Title == "Clerk" {
						return nil
					}
					looks.Add(1)
					return errNoProgram
				}}
			}
		})
		awaitShares(t, 30*time.Second, []*hosted{a}, 1)
		seat := fleettest.SeatName(0)
		mailTo(t, f, seat, "e1")
		f.Until(func() bool { return a.logs.Count("msg=turn_started") == 1 })
		if err := a.Host().GiveBack(t.Context(), seat, 0); err != nil {
			t.Fatal(err)
		}
		a.retitled(t)
		f.Advance(5 * time.Minute)
		if n := looks.Load(); n == 0 || n > 10 || a.held() != 1 {
			t.Errorf("it looked %d times in 5 minutes, and holds %d seats", n, a.held())
		}
	})
}
