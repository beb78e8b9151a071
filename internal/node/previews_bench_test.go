package node_test

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// BenchmarkFirstPiece measures how long the first piece of a model's answer takes from its endpoint to a caller on
// another node than the holder, over a real broker. The model answers at once, and goes on when the caller has the piece.
func BenchmarkFirstPiece(b *testing.B) {
	wrote, seen := make(chan time.Time, 1), make(chan struct{})
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		wrote <- time.Now()
		fmt.Fprint(w, `data: {"choices":[{"delta":{"content":"Hello"}}]}`+"\n\n")
		http.NewResponseController(w).Flush()
		select {
		case <-seen:
		case <-r.Context().Done():
		}
		fmt.Fprint(w, `data: {"choices":[{"delta":{"content":"."},"finish_reason":"stop"}]}`+"\n\ndata: [DONE]\n\n")
	}))
	b.Cleanup(model.Close)
	broker := natstest.R1(b).Server(0).NodeURL()
	holder := hostNode(b, hostedConfig(b, "holder", broker), fmt.Appendf(nil, `company: {name: Acme}
providers: {p: {api: openai-chat, url: %q}}
roles: [{handle: support, learning: {by: chat}, runner: {model: {prompt: Help., provider: p, name: m}}}]
`, model.URL))
	cfg := hostedConfig(b, "front", broker)
	cfg.Node.Roles = slices.DeleteFunc(slices.Clone(cfg.Node.Roles), func(r string) bool { return r == events.RoleSeats })
	front := hostNode(b, cfg, nil)
	awaitShares(b, time.Minute, []*hosted{holder}, 1)
	api := fleettest.Client(b, front.URL())
	fleettest.Eventually(b, time.Minute, "the other node is ready", func() bool { return api.Ready(b.Context()) })
	var took []time.Duration
	for b.Loop() {
		r, _ := http.NewRequestWithContext(b.Context(), http.MethodPost, front.URL()+"/seats/support/mail?stream=true", strings.NewReader("{}"))
		r.Header.Set("Authorization", "Bearer "+api.Token)
		resp, err := http.DefaultClient.Do(r)
		if err != nil || resp.StatusCode != http.StatusOK {
			b.Fatal(resp, err)
		}
		for lines := bufio.NewScanner(resp.Body); lines.Scan(); {
			if lines.Text() == `data: {"text":"Hello"}` {
				took = append(took, time.Since(<-wrote))
				seen <- struct{}{}
			}
		}
		resp.Body.Close()
	}
	http.DefaultClient.CloseIdleConnections()
	b.ReportMetric(percentile(took, 50).Seconds()*1000, "p50-ms")
	b.ReportMetric(percentile(took, 99).Seconds()*1000, "p99-ms")
}
