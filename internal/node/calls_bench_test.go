package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
)

// quickShop is an MCP server that answers at once.
func quickShop(tb testing.TB) (url string) {
	tb.Helper()
	results := map[string]string{
		"initialize": `{"protocolVersion":"2025-11-25","capabilities":{"tools":{}},"serverInfo":{"name":"shop","version":"1"}}`,
		"tools/list": `{"tools":[{"name":"order","inputSchema":{"type":"object"}},{"name":"stock","inputSchema":{"type":"object"},"annotations":{"readOnlyHint":true}}]}`,
		"tools/call": `{"content":[{"type":"text","text":"done"}]}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var asked struct {
			ID     json.RawMessage `json:"id"`
			Method string          `json:"method"`
		}
		if json.NewDecoder(r.Body).Decode(&asked) != nil || asked.ID == nil {
			w.WriteHeader(http.StatusAccepted)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"jsonrpc":"2.0","id":%s,"result":%s}`, asked.ID, results[asked.Method])
	}))
	tb.Cleanup(server.Close)
	return server.URL
}

// buyer calls both tools of the shop in turn, as often as a turn may call outside, and notes how long each took.
type buyer struct {
	stock, order []time.Duration
	done         chan error
}

func (*buyer) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner.
func (b *buyer) Run(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
	var err error
	for range 128 {
		for name, took := range map[string]*[]time.Duration{"shop__stock": &b.stock, "shop__order": &b.order} {
			began := time.Now()
			if _, failed := calls.Call(ctx, "1", name, json.RawMessage(`{}`)); failed != nil {
				err = failed
			}
			*took = append(*took, time.Since(began))
		}
	}
	b.done <- err
	return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
}

// BenchmarkOutsideCall has an agent call a tool that only reads and one that reaches outside, which is put on record
// before and after. It reports the median and the 99th percentile of both. A round is a turn with 128 calls of each.
func BenchmarkOutsideCall(b *testing.B) {
	for replicas, brokers := range map[int]func(testing.TB) *natstest.Brokers{1: natstest.R1, 3: natstest.R3} {
		b.Run(fmt.Sprint("brokers=", replicas), func(b *testing.B) {
			doc := fmt.Sprintf("company: {name: Acme}\nservers: {shop: {url: %q}}\nroles: [{handle: clerk, servers: [shop], runner: {exec: [sh]}}]\n", quickShop(b))
			agent := &buyer{done: make(chan error, 1)}
			cfg := hostedConfig(b, "a", brokers(b).Server(0).NodeURL())
			cfg.Stream.Replicas = replicas
			node := hostNodeWith(b, cfg, []byte(doc), func(n *node.Node) {
				n.Runner = func(company.Role) runner.Runner { return agent }
			})
			awaitShares(b, time.Minute, []*hosted{node}, 1)
			for n := 0; b.Loop(); n++ {
				if err := post(b.Context(), node.Shell(), "clerk", fmt.Sprint("order-", n)); err != nil {
					b.Fatal(err)
				}
				if err := <-agent.done; err != nil {
					b.Fatal(err)
				}
			}
			for name, took := range map[string][]time.Duration{"reading": agent.stock, "outside": agent.order} {
				b.ReportMetric(float64(percentile(took, 50).Microseconds()), name+"-p50-µs")
				b.ReportMetric(float64(percentile(took, 99).Microseconds()), name+"-p99-µs")
			}
			b.ReportMetric(0, "ns/op") // of a whole turn
		})
	}
}
