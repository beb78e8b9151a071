package node_test

import (
	"context"
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
)

const treeDoc = `company: {name: Lab}
roles:
  - {handle: lead, runner: {exec: [sh]}, price: {input: 1, output: 1}}
  - {handle: quick, runner: {exec: [sh]}, price: {input: 1, output: 1}}
  - {handle: slow, runner: {exec: [sh]}, price: {input: 1, output: 1}}
`

// treeWaits is more than the ended jobs that a seat keeps, so the job with the questions expires.
const treeWaits = 105

// A treeAgent charges a dollar in each turn. The lead asks the two others, and then waits again and again.
type treeAgent struct {
	handle string
	turns  *atomic.Int32 // of the lead
	goOn   chan struct{} // for slow
}

func (treeAgent) Traits() runner.Traits { return runner.Traits{} }

func (a treeAgent) Run(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
	err := meter.From(ctx).Charge(ctx, budget.Report{USD: 1, Priced: true})
	switch {
	case err != nil, a.handle == "quick":
	case a.handle == "slow":
		select {
		case <-a.goOn:
		case <-ctx.Done():
		}
	case a.turns.Add(1) == 1:
		_, err = calls.Call(ctx, "1", "ask_all", json.RawMessage(`{"questions":[{"to":"quick","question":"Why?"},{"to":"slow","question":"How?"}]}`))
	case a.turns.Load() <= 1+treeWaits:
		_, err = calls.Call(ctx, "1", "wait", json.RawMessage(`{"seconds":1}`))
	}

	return runner.Reply{JSON: json.RawMessage(`"found"`)}, err
}

func TestARequestIsATreeWithATotal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &frontDesk{Fleet: newFleet(t), t: t, doc: treeDoc}
		turns := new(atomic.Int32)
		goOn := make(chan struct{})
		d.node = boot(t, d.Fleet, "a", []byte(treeDoc), func(g *node.Given) {
			g.Runner = func(r company.Role) runner.Runner { return treeAgent{r.Handle, turns, goOn} }
		})
		const query = `{explainTurn(handle: "lead", eventId: "m") {turns {handle parent usd outcome} cost {usd complete} answer {outcome} gaps}}`
		const tree = `"turns":\[{"handle":"lead","parent":null,"usd":1,"outcome":"suspended"},{"handle":"quick","parent":"m","usd":1,"outcome":"done"},` +
			`{"handle":"slow","parent":"m","usd":1,"outcome":"running"}`

		mailTo(t, d.Fleet, "lead", "m")
		d.Advance(5 * time.Second)
		d.graphql(query, tree+`\],"cost":{"usd":3,"complete":false}`)
		d.graphql(`{mailWait(handle: "lead", eventId: "m", follow: true) {for detail}}`, `waits for slow"`)

		close(goOn)
		d.Advance(10 * time.Minute)
		d.graphql(query, strings.Replace(tree, "running", "done", 1)+`,{"handle":"lead","parent":"m","usd":1,"outcome":"suspended"}`)
		d.graphql(query, `"cost":{"usd":109,"complete":true},"answer":{"outcome":"done"}`)
		d.graphql(`{explainTurn(handle: "lead", eventId: "m") {turns {job {kind state}}}}`, `"turns":\[{"job":{"kind":"questions","state":null}}`)
	})
}
