package node_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// BenchmarkRehearsal rehearses 200 turns of 40 conversations under a cap, through another node than the holder, over a real
// broker. Each turn has one call, and so two requests to a model that takes 2 s. The floor is the time of those alone.
func BenchmarkRehearsal(b *testing.B) {
	const turns, conversations, requests, takes = 200, 40, 2, 2 * time.Second
	var slow atomic.Bool
	script := modeltest.New(llm.ChatCompletions, func(r modeltest.Request) modeltest.Answer {
		if slow.Load() {
			<-time.After(takes)
		}
		if r.Last().Role == llm.Tool {
			return modeltest.Answer{Text: "It is on its way."}
		}
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__order"}}}
	})
	model, shop := httptest.NewServer(script), httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	b.Cleanup(model.Close)
	b.Cleanup(shop.Close)
	broker := natstest.R1(b).Server(0).NodeURL()
	holder := hostNode(b, hostedConfig(b, "holder", broker), fmt.Appendf(nil, `company: {name: Acme, budget: {tokens: {day: 100000000}}}
providers: {p: {api: openai-chat, url: "%s/v1"}}
servers: {shop: {url: %q, operations: {order: {method: GET, path: /order}}}}
roles: [{handle: support, concurrency: 20, servers: [shop], memory: {scope: conversation}, learning: {by: chat}, runner: {model: {prompt: Help., provider: p, name: m, style: chat}}}]
`, model.URL, shop.URL))
	cfg := hostedConfig(b, "front", broker)
	cfg.Node.Roles = slices.DeleteFunc(slices.Clone(cfg.Node.Roles), func(r string) bool { return r == events.RoleSeats })
	api := fleettest.Client(b, hostNode(b, cfg, nil).URL())
	awaitShares(b, time.Minute, []*hosted{holder}, 1)
	fleettest.Eventually(b, time.Minute, "the other node is ready", func() bool { return api.Ready(b.Context()) })
	for i := range turns {
		const send = `mutation($c: String) { sendMessage(handle: "support", type: "external_notification", data: {text: "Where is it?"}, conversation: $c, wait: "PT1M") { id } }`
		if _, err := client.Ask[any](b.Context(), api, send, map[string]any{"c": fmt.Sprint("c", i%conversations)}); err != nil {
			b.Fatal(err)
		}
	}
	slow.Store(true)
	var parallel int
	for b.Loop() {
		plan, err := client.Ask[struct {
			Plan struct {
				Turns    []plannedTurn
				Parallel int
			}
		}](b.Context(), api, `{ plan: rehearsalPlan(handle: "support", last: 200) { turns { eventId } parallel } }`, nil)
		if err != nil || len(plan.Plan.Turns) != turns {
			b.Fatal(len(plan.Plan.Turns), err)
		}
		var all errgroup.Group
		parallel = plan.Plan.Parallel
		all.SetLimit(parallel)
		for _, t := range plan.Plan.Turns {
			all.Go(func() error {
				const rehearse = `mutation($id: ID!) { turn: rehearseTurn(handle: "support", eventId: $id, draft: {prompt: "Help more."}, id: "x") { state why } }`
				for {
					got, err := client.Ask[struct{ Turn rehearsed }](b.Context(), api, rehearse, map[string]any{"id": t.EventID})
					switch {
					case err != nil || got.Turn.State == "DONE":
						return err
					case got.Turn.State != "RUNNING":
						return fmt.Errorf("%+v", got)
					}
				}
			})
		}
		if err := all.Wait(); err != nil {
			b.Fatal(err)
		}
	}
	floor := time.Duration((turns+parallel-1)/parallel) * requests * takes
	b.ReportMetric(b.Elapsed().Seconds()/float64(b.N)/floor.Seconds(), "of-floor")
}
