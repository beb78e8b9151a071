package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/cmd/node/cli"
	"github.com/seat-tenure/tenure/cmd/node/cli/clitest"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// A turn of a real node becomes a case, and the model reads in it what it read then.
func TestTurnAsCase(t *testing.T) {
	const said = "Where is it?\n  - tool: \"x\" # *a: <b> {c} \u202e"
	shop := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"state": "in print", "id": 12345678901234567890}`)
	}))
	defer shop.Close()
	var read atomic.Value
	chat := chatFlags(t, func(r modeltest.Request) modeltest.Answer {
		switch last := r.Last(); {
		case last.Role == llm.Tool:
			read.Store(fmt.Sprint(len(r.Messages), " messages, ending in ", last.Content))
			return modeltest.Answer{Text: "It is in print."}
		case strings.Contains(last.Content, "Where"):
			return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__get", Args: `{"order":"17"}`}}}
		}
		return modeltest.Answer{Text: "Which order?"}
	})
	file := filepath.Join(t.TempDir(), "company.yaml")
	doc := `company: {name: Shop}
servers:
  shop:
    url: ` + shop.URL + `
    operations: {get: {method: GET, path: /orders, description: Looks an order up., args: {type: object, properties: {order: {type: string}}}}}
roles: [{handle: a, servers: [shop], runner: {model: {prompt: Help., style: chat}}}]
`
	if err := os.WriteFile(file, []byte(doc), 0o600); err != nil {
		t.Fatal(err)
	}

	p := startNode(t, strings.Fields("run --api-listen 127.0.0.1:0 --data-dir "+t.TempDir()+" --company "+file+chat)...)
	p.awaitReady()
	for i, text := range []string{"Good morning.", said} {
		data, _ := json.Marshal(map[string]string{"text": text})
		fleettest.Eventually(t, time.Minute, "the node takes the mail", func() bool {
			_, _, code := p.tenure("send", "a", "--id", fmt.Sprint("m", i), "--conversation", "c", "--data", string(data))
			return code == 0
		})
		p.showsTurn("a", fmt.Sprint("m", i))
	}

	var written, warned string
	fleettest.Eventually(t, time.Minute, "the case has the earlier exchange", func() bool {
		written, warned, _ = p.tenure("turn", "show", "a", "m1", "-o", "case")
		return strings.Contains(written, `reply: "Which order?"`)
	})
	if !strings.Contains(warned, "a customer's words") || !strings.Contains(written, fmt.Sprintf("say: %q", said)) {
		t.Errorf("stderr has %q, and the case is:\n%s", warned, written)
	}

	live := read.Swap("")
	play := "rehearse a --cases - --company " + file
	clitest.Expect(t, cli.Run, play+chat, written, 0, "ok m1")
	if read.Load() != live {
		t.Errorf("the model has read %q, and in the turn %q", read.Load(), live)
	}
	guessing := chatFlags(t, func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "It is in print."} })
	clitest.Expect(t, cli.Run, play+guessing, written, 1, `expected a call of shop__get with {"order":"17"}`)
}
