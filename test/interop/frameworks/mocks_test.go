package frameworks_test

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
)

const (
	providerKey = "sk-the-trials-key-4f9a1c77d2"

	greeting  = "Good morning."
	task      = "Pay the invoices."
	lastWords = "All are paid."

	answersBeforeKill = 5
)

const bankTools = `{"tools":[
  {"name":"pay","description":"Pays an invoice.","inputSchema":{"type":"object","properties":{"memo":{"type":"string"}}}},
  {"name":"balance","description":"Reads the balance.","inputSchema":{"type":"object","properties":{}},
   "annotations":{"readOnlyHint":true}}]}`

// mocks are the model and the bank. Neither gives the same answer twice, so an agent that asks again for something
// cannot get back to where it was by chance.
type mocks struct {
	t                 *testing.T
	model             *modeltest.Server
	modelURL, bankURL string

	mu      sync.Mutex
	stalled bool     // the model has begun the answer that never ends
	ordered []string // the memos of the payments that the model has asked for
	paid    []string // the memos of those that the bank has made
}

func startMocks(t *testing.T, api llm.API) *mocks {
	t.Helper()
	m := &mocks{t: t}
	m.model = modeltest.New(api, m.think)
	m.model.Key = providerKey

	server := httptest.NewServer(m.model)
	t.Cleanup(server.Close)
	m.modelURL = server.URL + "/v1"
	if api == llm.Anthropic {
		m.modelURL = server.URL
	}

	m.bankURL = mcptest.New(t, mcptest.Handlers{
		"tools/list": func(r *mcptest.Request) { r.Reply(strings.ReplaceAll(bankTools, "\n", "")) },
		"tools/call": m.serveBank,
	}).URL

	return m
}

// serveBank pays as often as it is asked to.
func (m *mocks) serveBank(r *mcptest.Request) {
	var args struct{ Memo string }
	if err := json.Unmarshal(r.Params.Arguments, &args); err != nil {
		m.t.Errorf("a call with %s: %v", r.Params.Arguments, err)
	}
	if args.Memo != "" {
		m.mu.Lock()
		m.paid = append(m.paid, args.Memo)
		m.mu.Unlock()
	}

	r.Reply(mcptest.Text("statement " + rand.Text()))
}

// think returns a greeting. For the task, each of its first six answers makes three calls at once, and the seventh is
// the reply. Its first try at the sixth stops halfway.
func (m *mocks) think(r modeltest.Request) modeltest.Answer {
	m.mu.Lock()
	defer m.mu.Unlock()

	answers := 0
	for _, message := range r.Messages {
		if message.Role == llm.Assistant {
			answers++
		}
	}

	switch {
	case !strings.Contains(r.Messages[0].Content, task):
		return modeltest.Answer{Text: greeting}
	case answers > answersBeforeKill:
		return modeltest.Answer{Text: lastWords}
	case answers == answersBeforeKill && !m.stalled:
		m.stalled = true
		return modeltest.Answer{Calls: []modeltest.Call{payment("cut off")}, Fault: modeltest.Stalled}
	}

	first := rand.Text()
	second := rand.Text()
	m.ordered = append(m.ordered, first, second)

	return modeltest.Answer{Calls: []modeltest.Call{payment(first), payment(second), {Name: "bank__balance"}}}
}

func payment(memo string) modeltest.Call {
	return modeltest.Call{Name: "bank__pay", Args: fmt.Sprintf(`{"memo":%q}`, memo)}
}

func (m *mocks) hasStalled() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.stalled
}

// memos returns those that the model has asked to pay and those that the bank has paid, both sorted.
func (m *mocks) memos() (ordered, paid []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Sorted(slices.Values(m.ordered)), slices.Sorted(slices.Values(m.paid))
}
