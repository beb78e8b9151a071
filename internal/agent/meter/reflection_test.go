package meter_test

import (
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/meter"
)

func TestReflectionIsCountedApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := start(t)
		turn, err := r.Start(t.Context(), "desk", "work")
		if err != nil {
			t.Fatal(err)
		}
		for tokens, a := range map[int64]*meter.Attempt{1: r.Learning("desk"), 10: r.Rehearsal("desk", nil), 100: turn} {
			for range 2 {
				a.Answered(&llm.TokenUsage{Input: tokens, Reported: true})
			}
			a.End(t.Context())
		}
		r.LaunchUsed(t.Context(), "desk", "job-1", "", []byte(`{"input_tokens":1000}`))

		statement := func(seat string) budget.Statement {
			all, err := r.Statements(t.Context(), budget.Query{Seat: seat})
			if err != nil {
				t.Fatal(err)
			}
			return all[0]
		}
		for _, seat := range []string{"", "desk"} {
			if s := statement(seat); s.Used.Input != 1222 || s.Reflection.Used.Input != 2 || s.Reflection.Unknown {
				t.Errorf("got %+v, want 2 of 1222 tokens", s)
			}
		}

		// Release 0.4.0 charged reflections and rehearsals alike.
		older := events.UsageCharged{Handle: "program", Attempt: "0f8f", Number: 1, Total: events.Usage{Input: 5}}
		if _, err := r.fleet.Op.RecordUsage(t.Context(), older); err != nil {
			t.Fatal(err)
		}
		for seat, want := range map[string]bool{"": true, "program": true, "desk": false} {
			if got := statement(seat).Reflection; got.Unknown != want {
				t.Errorf("after an older node's charge, %q has %+v", seat, got)
			}
		}
	})
}
