package graph_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/graph/model"
)

func TestSumLoads(t *testing.T) {
	idle, uncounted := &model.Load{WaitingConversations: new(0), Concurrency: new(4)}, &model.Load{RunningTurns: 1}
	busy := func(seat string, waited time.Duration) *model.Load {
		return &model.Load{RunningTurns: 2, WaitingConversations: new(3), OldestWait: &waited, OldestWaitSeat: &seat, WaitsFor: new("key of " + seat)}
	}
	for name, tc := range map[string]struct {
		of   []*model.Load
		want model.Load
	}{
		"no seats":            {nil, model.Load{WaitingConversations: new(0)}},
		"unknown is not zero": {[]*model.Load{idle, uncounted}, model.Load{RunningTurns: 1, MoreWaiting: true}},
		"a lower bound, with the longest wait": {
			[]*model.Load{busy("a", time.Second), busy("b", time.Minute), uncounted, busy("c", time.Second)},
			model.Load{RunningTurns: 7, WaitingConversations: new(9), MoreWaiting: true, OldestWait: new(time.Minute), OldestWaitSeat: new("b"), WaitsFor: new("key of b")},
		},
	} {
		if diff := cmp.Diff(&tc.want, model.SumLoads(tc.of...)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
