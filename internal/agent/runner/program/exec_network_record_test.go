package program_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// refusedHosts is a log of turns that counts the steps about the network.
type refusedHosts struct{ atomic.Int32 }

func (r *refusedHosts) TurnWrite(e events.Event) (events.Write, error) {
	recorded, _ := e.(events.TurnRecorded)
	for _, s := range recorded.Steps {
		if s.Tool == "network" {
			r.Add(1)
		}
	}
	return events.Write{}, nil
}

func (*refusedHosts) AppendTurns(context.Context, []events.Write) error { return nil }

// A multiplexed program may have asked for the host on behalf of another customer.
func TestARefusedHostIsRecordedOnlyIfItsTurnIsKnown(t *testing.T) {
	shop := httptest.NewServer(http.NotFoundHandler())
	defer shop.Close()
	for kind, want := range map[string]int32{"once": 1, "kept": 1, "multiplexed": 0} {
		t.Run(kind, func(t *testing.T) {
			e, _ := execOf(t, "visits", t.TempDir()+"/none", shop.URL)
			e = limited(t, e)
			var r runner.Runner = e
			if kind != "once" {
				k := keptRunner(t, "")
				e.Mark = k.Mark
				k.Exec, k.Multiplex, r = e, kind == "multiplexed", k
			}
			var refused refusedHosts
			w := steps.NewWriter(&refused, slog.New(slog.DiscardHandler))
			go w.Run(t.Context())
			ctx := steps.With(t.Context(), w.Begin("writer", events.TurnAttempt{}, nil))
			if reply, err := r.Run(ctx, runnertest.Request(), &witness{t: t}); err != nil || string(reply.JSON) != "[false,0,403]" {
				t.Fatalf("got %s, %v", reply.JSON, err)
			}
			if err := w.Flush(t.Context()); err != nil || refused.Load() != want {
				t.Errorf("the record has %d refusals, %v", refused.Load(), err)
			}
		})
	}
}
