package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/node"
)

const chargingDoc = `company: {name: Shop}
roles:
  - {handle: ada, kind: human}
  - {handle: payer, runner: {exec: [sh]}, price: {input: 1, output: 1}, budget: {usd: {day: 100}}}
`

// A chargingProgram takes its steps in its first attempt. A later attempt charges four dollars, and replies.
type chargingProgram struct{ steps string }

func (chargingProgram) Traits() runner.Traits { return runner.Traits{} }

func (p chargingProgram) Run(ctx context.Context, req runner.Request, calls runner.Calls) (_ runner.Reply, err error) {
	charge := func(usd float64) error { return meter.From(ctx).Charge(ctx, budget.Report{USD: usd, Priced: true}) }
	done := runner.Reply{JSON: json.RawMessage(`{}`)}
	if req.Attempt > 1 {
		return done, charge(4)
	}

	for step := range strings.FieldsSeq(p.steps) {
		switch step {
		case "charge":
			err = charge(3)
		case "overspend":
			err = charge(100)
		case "ask":
			_, err = calls.Call(ctx, "1", "ask", json.RawMessage(`{"to":"ada","question":"May I?"}`))
		case "fail":
			err = errors.New("an exception")
		case "unstarted":
			err = runner.ErrNotStarted
		case "hang":
			<-ctx.Done()
			err = context.Cause(ctx)
		}
	}

	return done, err
}

func (p chargingProgram) boot(d *frontDesk) {
	d.node = boot(d.t, d.Fleet, "a", []byte(d.doc), func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return p } })
	d.Until(func() bool { return d.node.held() == 1 })
}

// unreported counts the attempts and launches whose newest record has no final figures.
func (d *frontDesk) unreported() (n int64) {
	newest := map[string]int64{}
	for _, r := range d.History(events.StreamUsage) {
		for _, e := range events.ChargesOf(r.Event) {
			newest[e.Attempt] = e.Total.Unreported
		}
	}
	for _, unreported := range newest {
		n += unreported
	}

	return n
}

func TestAProgramThatEndsBeforeItsChargeIsUnreported(t *testing.T) {
	for steps, want := range map[string]int64{
		"": 0, "charge": 0, "charge ask": 0, "overspend": 0, "unstarted": 0,
		"fail": 1, "charge fail": 1, "ask": 1, "hang": 1, "charge hang": 1,
	} {
		t.Run(steps, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				d := &frontDesk{Fleet: newFleet(t), t: t, doc: chargingDoc}
				chargingProgram{steps}.boot(d)
				mailTo(t, d.Fleet, "payer", "m")
				d.Advance(time.Minute)

				if got := d.unreported(); got != want {
					t.Errorf("%d attempts are unreported, want %d", got, want)
				}
			})
		})
	}
}

func TestAnExplanationHasTheChargesOfRunningAndKilledAttempts(t *testing.T) {
	for name, doc := range map[string]string{"capped": chargingDoc, "uncapped": strings.Replace(chargingDoc, ", budget: {usd: {day: 100}}", "", 1)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				d := &frontDesk{Fleet: newFleet(t), t: t, doc: doc}
				expectCost := func(usd int) {
					d.Advance(5 * time.Second)
					d.graphql(`{explainTurn(handle: "payer", eventId: "m") {cost {usd complete}}}`, fmt.Sprintf(`"usd":%d,"complete":false`, usd))
				}
				expectTurn := func(want string) {
					d.graphql(`{explainTurn(handle: "payer", eventId: "m") {turns {usd outcome}}}`, want)
				}

				program := chargingProgram{"charge hang"}
				program.boot(d)
				mailTo(t, d.Fleet, "payer", "m")
				expectCost(3)
				expectTurn(`"usd":3,"outcome":"running"`)

				d.node.twin.Kill()
				program.boot(d)
				awaitDone(t, d.Fleet, "payer", "m")
				expectCost(7)
				expectTurn(`"usd":7,"outcome":"done"`)
				if got := d.unreported(); got != 1 {
					t.Errorf("%d attempts are unreported, want the killed one", got)
				}
			})
		})
	}
}

func TestALaunchThatEndsBeforeItsReportIsUnreported(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*placingDesk)
		want int64
	}{
		"done":      {func(d *placingDesk) { d.exit("t1", sandbox.Status{}) }, 0},
		"reported":  {func(d *placingDesk) { d.exit("t1", sandbox.Status{ExitCode: 1, Usage: []byte(`{"input_tokens":5}`)}) }, 0},
		"failed":    {func(d *placingDesk) { d.exit("t1", sandbox.Status{ExitCode: 1}) }, 1},
		"cancelled": {func(d *placingDesk) { d.mutate(`cancelJob(id: %q)`, d.jobs["t1"]) }, 1},
		"lost":      {func(d *placingDesk) { _ = d.machines["b"].Stop(d.t.Context(), d.lastLaunch("b").Ref) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			atPlacingDesk(t, func(t *testing.T, d *placingDesk) {
				d.revise("timeout: 1h}", "timeout: 1h}\n    budget: {tokens: {day: 1M}}")
				d.give("t1")
				d.expectRunning("b:t1")
				c.end(d)
				d.Advance(time.Minute)

				if got := d.unreported(); got != c.want {
					t.Errorf("%d launches are unreported, want %d", got, c.want)
				}
			})
		})
	}
}
