package e2e_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestCapBindsAcrossProcesses: twenty seats on three nodes share a cap, and one node is killed in the middle of its
// turns. The model would go on calling tools (V3).
func TestCapBindsAcrossProcesses(t *testing.T) {
	const seats, limit = 20, 100 // each request uses one token
	var tally atomic.Int64
	killed := make(chan struct{})
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if tally.Add(1); strings.Contains(string(body), `"role":"tool"`) {
			select {
			case <-killed:
			case <-t.Context().Done():
			}
		}
		fmt.Fprint(w, `{"choices":[{"message":{"tool_calls":[{"function":{"name":"recall"}}]}}],"usage":{"prompt_tokens":1,"completion_tokens":0}}`)
	}))
	t.Cleanup(model.Close)
	document := fmt.Sprintf("company: {name: Acme, budget: {tokens: {month: %d}}}\nroles:\n", limit)
	for i := range seats {
		document += fmt.Sprintf("  - {handle: s%d, runner: {model: {prompt: Help.}}}\n", i)
	}
	url, file := externalBroker(t), fileOf(t, "company.yaml", document)
	var nodes []*running
	for _, id := range []string{"a", "b", "c"} {
		node := startFleetNode(t, id, url, file, append([]string{"--chat-url", model.URL, "--chat-model", "m"}, shortLease...)...)
		node.awaitHeld(0, 1, time.Minute)
		nodes = append(nodes, node)
	}
	for i := range seats {
		nodes[1].must(nil, "send", fmt.Sprint("s", i), "--data", "{}")
	}
	fleettest.Eventually(t, time.Minute, "all seats work", func() bool { return tally.Load() >= 2*seats })
	nodes[0].Kill()
	close(killed)
	fleettest.Eventually(t, time.Minute, "all seats wait on the other nodes", func() bool {
		list := nodes[1].must(nil, "seat", "ls", "-o", "jsonl")
		return tally.Load() >= limit && strings.Count(list, `"working":false`) == seats && !strings.Contains(list, `"owner":"a:`)
	})
	var got struct{ Usage []apiUsage }
	nodes[2].must(&got, "usage", "--window", "month", "-o", "json")
	u := got.Usage[0]
	if lost := tally.Load() - u.Tokens; !u.Exhausted || u.Tokens > limit+seats || lost < 0 || lost > u.Unreported {
		t.Errorf("the model was asked %d times; counted %+v", tally.Load(), u)
	}
}
