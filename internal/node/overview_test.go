package node_test

import (
	"context"
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/node"
)

// An overview does not wait for a node that is frozen, and shows as unknown what only that node could tell.
func TestOverviewsDoNotWaitForAFrozenNode(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]string{
		`{ fleet { load { runningTurns } } }`:                     `{"fleet":{"load":null}}`,
		`{ fleet { nodes { id load { runningTurns } } } }`:        `{"id":"a","load":null},{"id":"b","load":{"runningTurns":0}}`,
		`{ seats { edges { node { load { runningTurns } } } } }`:  `{"load":null}`,
		`{ duties { holder result } }`:                            `{"holder":"a","result":"unknown"}`,
		`{ memoryOverview { silent { node } edges { cursor } } }`: `"silent":[{"node":"a"}]`,
	} {
		synctest.Test(t, func(t *testing.T) {
			_, a, b := absorbedSeat(t, 1)
			a.twin.Conn.Faults.Delay(time.Minute)
			defer a.twin.Conn.Faults.Delay(0)
			start := time.Now()
			got, err := client.Ask[json.RawMessage](t.Context(), b.client(t), query, nil)
			if waited := time.Since(start); err != nil || waited > 250*time.Millisecond || !strings.Contains(string(got), want) {
				t.Errorf("%s: got %s, %v after %v; want %s", query, got, err, waited, want)
			}
		})
	}
}

func TestPingTellsAnAnsweringNodeFromAFrozenOne(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, a, b := absorbedSeat(t, 1)
		answers := func(from *hosted, node string) bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			return from.Deps().Ping(ctx, node) == nil
		}
		if !answers(b, "a") {
			t.Error("a running node does not answer")
		}
		a.twin.Conn.Faults.Delay(time.Minute)
		defer a.twin.Conn.Faults.Delay(0)
		if answers(b, "a") || !answers(a, "a") {
			t.Error("a node without its broker must answer itself, and nobody else")
		}
	})
}

// leaderless is a store that answers no read of a duty's lease once the leader is frozen.
type leaderless struct {
	broker.Store
	frozen *atomic.Bool
}

type leaderlessStream struct {
	broker.Stream
	frozen *atomic.Bool
}

func (s leaderless) Stream(st events.Stream) broker.Stream {
	return leaderlessStream{s.Store.Stream(st), s.frozen}
}

func (s leaderlessStream) Last(ctx context.Context, filter string) (events.Message, error) {
	if s.frozen.Load() && strings.Contains(filter, ".worker.") {
		<-ctx.Done()
		return events.Message{}, ctx.Err()
	}
	return s.Stream.Last(ctx, filter)
}

func TestDutiesAreUnknownWhileTheLogDoesNotAnswer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a, _ := absorbedSeat(t, 1)
		var frozen atomic.Bool
		c := boot(t, f, "c", nil, func(g *node.Given) { g.Store = leaderless{g.Store, &frozen} })
		frozen.Store(true)
		defer frozen.Store(false)
		a.twin.Conn.Faults.Delay(time.Minute)
		defer a.twin.Conn.Faults.Delay(0)
		got, err := client.Ask[json.RawMessage](t.Context(), c.client(t), `{ duties { holder result } }`, nil)
		if err != nil || !strings.Contains(string(got), `{"holder":null,"result":"unknown"}`) || strings.Contains(string(got), "idle") {
			t.Errorf("got %s, %v", got, err)
		}
	})
}
