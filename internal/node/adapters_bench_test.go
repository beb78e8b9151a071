package node_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// BenchmarkAdapters sends a message to a seat that echoes, in turns as plain HTTP mail and through each adapter, over a real
// broker. It reports the median time to the reply of plain mail, and what each adapter adds to that.
func BenchmarkAdapters(b *testing.B) {
	node := hostNode(b, hostedConfig(b, "node", natstest.R1(b).Server(0).NodeURL()), []byte("company: {name: Acme}\nroles: [{handle: support, runner: {echo: {}}}]\n"))
	awaitShares(b, time.Minute, []*hosted{node}, 1)
	token := fleettest.Client(b, node.URL()).Token
	ways := []struct{ name, path, body string }{
		{"plain", "/seats/support/mail?wait=1m&follow=true", `{"text":"hello"}`},
		{"chat", "/v1/chat/completions", chatBody("support", "hello", "")},
		{"stream", "/v1/chat/completions", chatBody("support", "hello", `,"stream":true`)},
		{"mcp", "/mcp", toolCall("send_message", `{"seat":"support","text":"hello"}`)},
	}
	took := map[string][]time.Duration{}
	for round := 0; b.Loop(); round++ {
		for i := range ways {
			way := ways[(round+i)%len(ways)]
			r, _ := http.NewRequestWithContext(b.Context(), http.MethodPost, node.URL()+way.path, strings.NewReader(way.body))
			r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"}}
			began := time.Now()
			resp, err := http.DefaultClient.Do(r)
			if err != nil {
				b.Fatal(err)
			}
			answer, _ := io.ReadAll(resp.Body)
			took[way.name] = append(took[way.name], time.Since(began))
			if resp.Body.Close(); !strings.Contains(string(answer), "hello") {
				b.Fatalf("%s: %s", way.name, answer)
			}
		}
	}
	http.DefaultClient.CloseIdleConnections()
	plain := percentile(took["plain"], 50)
	b.ReportMetric(plain.Seconds()*1000, "plain-ms")
	for _, way := range ways[1:] {
		b.ReportMetric((percentile(took[way.name], 50)-plain).Seconds()*1000, way.name+"-adds-ms")
	}
}
