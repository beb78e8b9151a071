package node_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestCommandAfterStandstill: a node that stood still for longer than an operator waits
// carries nothing out any more, whatever the command, and says that it did not.
func TestCommandAfterStandstill(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{h}, 1)
		handle := h.Host().Held()[0]
		h.StandStill(time.Hour)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		by := operation.Act{Actor: "ops", Reason: "x"}
		for _, op := range []operation.Operation{
			operation.FenceSeat{Handle: handle}, operation.PauseSeat{Handle: handle}, operation.ResumeSeat{Handle: handle},
			operation.ReleaseSeat{Handle: handle}, operation.CordonNode{Node: "a", On: true}, operation.DrainNode{Node: "a", Deadline: time.Minute},
			operation.RetireMailbox{Handle: handle},
		} {
			if _, err := h.Deps().Operator.Operate(ctx, by, op); !errcode.Is(err, errcode.TooLate) {
				t.Errorf("%T: got %v", op, err)
			}
		}
		_, err := h.Deps().Operator.Apply(ctx, by, strings.Replace(string(fleettest.Echoes(2, "")), "name: ", "name: New ", 1), nil, false)
		if !errors.Is(err, events.ErrUnavailable) || !strings.Contains(err.Error(), string(errcode.TooLate)) {
			t.Errorf("apply: got %v", err)
		}
	})
}
