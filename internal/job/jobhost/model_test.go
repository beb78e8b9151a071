package jobhost_test

import (
	"context"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// proxied hosts launches that have used 5 tokens at each poll, and 7 once they are sealed.
type proxied struct{ sandbox.Provider }

func (p proxied) Poll(ctx context.Context, ref sandbox.Ref, ttl time.Duration) (sandbox.Status, error) {
	s, err := p.Provider.Poll(ctx, ref, ttl)
	if s.State == sandbox.Running {
		used := events.Usage{Input: map[bool]int64{false: 5, true: 7}[ref.Seal]}
		s.Usage = asJSON(budget.Count{Usage: used, Settled: used, Version: int(used.Input)})
	}
	return s, err
}

func TestProxiedLaunchIsChargedHoweverItEnds(t *testing.T) {
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}
	for name, c := range map[string]struct {
		end                func(r *rig, id string)
		tokens, unreported int64
	}{
		"cancelled":              {func(r *rig, id string) { r.must(r.decide(id, job.Cancel)) }, 7, 0},
		"timed out":              {func(*rig, string) {}, 7, 0},
		"retired":                {func(r *rig, _ string) { r.removeDev(); r.must(r.operate(retireDev)) }, 7, 0},
		"silent":                 {func(r *rig, _ string) { r.boxes.Silence(true) }, 5, 1},
		"deleted":                {func(r *rig, _ string) { r.must(nil, r.boxes.Stop(r.t.Context(), r.boxes.Live()[0])) }, 5, 1},
		"cancelled while silent": {func(r *rig, id string) { r.boxes.Silence(true); r.must(r.decide(id, job.Cancel)) }, 5, 1},
		"lost with its waiter":   {func(r *rig, _ string) { r.boxes.Silence(true); r.takeOver() }, 5, 1},
		"lost before its waiter": {func(r *rig, _ string) { r.boxes.Silence(true); r.Advance(r.TTL); r.takeOver() }, 5, 1},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(r *rig) {
				r.node().Provider = proxied{&r.boxes}
				r.revise("provider: [fake], keep: 5m, timeout: 20m, lost_after: 10m}",
					"model_provider: openai, timeout: 3m, lost_after: 1m}\n    confine: bwrap\n    network: none\n    budget: {tokens: {day: 100}}")
				id := r.suspend("q", callSandbox)
				r.Advance(r.TTL)
				if room := r.boxes.Launches()[0].Room; room.Tokens != 100 {
					r.t.Errorf("the launch got %+v", room)
				}
				c.end(r, id)
				r.Advance(4 * time.Minute)

				ledger := budget.NewLedger(time.UTC)
				for _, record := range r.History(events.StreamUsage) {
					ledger.Apply(record.Event, time.Now())
				}
				const suspendedWithoutCharge = 1 // the turn that began the job
				if used := ledger.Used("dev", budget.Month, time.Now()); used.Input != c.tokens || used.Unreported != c.unreported+suspendedWithoutCharge {
					r.t.Errorf("charged %+v", used)
				}
			})
		})
	}
}
