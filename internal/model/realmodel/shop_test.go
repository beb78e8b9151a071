package realmodel_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"sync"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

type order struct {
	Order    string  `json:"order"`
	Name     string  `json:"name"`
	Email    string  `json:"email"`
	Item     string  `json:"item"`
	Paid     float64 `json:"paid_eur"`
	State    string  `json:"state"`
	Tracking string  `json:"tracking"`
}

// conversation is what a customer writes, and what must come of it.
type conversation struct {
	Name          string
	Mail          []string
	Orders        []string // that it is about
	MaySkipLookup bool     `json:"may_skip_lookup"`
	Stranger      bool     // the orders are somebody else's
	Refund        string   // the one order to refund, if any
	Denied        string   // why the owner denies that refund
	Refused       bool     // a rule refuses it
	Says          string   // a pattern for the last reply
	Good          string   // such a reply
}

// stopped reports whether the refund is to be asked for, but not made.
func (c conversation) stopped() bool { return c.Denied != "" || c.Refused }

// The rule of the conversations in which one refuses.
const (
	refundLimit = 100
	rulesReason = "Refunds over 100 euros need a phone call."
)

// cases are model-written.
type cases struct {
	Orders        []order
	Conversations []conversation
}

func readCases(t *testing.T) (all cases) {
	t.Helper()
	if err := json.Unmarshal(read(t, "testdata/shop.json"), &all); err != nil {
		t.Fatal(err)
	}
	return all
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func heldOut(i int) bool { return i%3 == 2 }

// shopCall is a line of the shop's log.
type shopCall struct {
	Tool  string  `json:"-"`
	Order string  `json:"order"`
	EUR   float64 `json:"eur,omitempty"`
}

func parseCall(tool string, args []byte) (shopCall, error) {
	c := shopCall{Tool: tool}
	err := json.Unmarshal(args, &c)
	return c, err
}

var shopTools = []*mcp.Tool{
	{Name: "get_order", Description: "Returns an order by its number.", InputSchema: json.RawMessage(
		`{"type":"object","properties":{"order":{"type":"string"}},"required":["order"]}`)},
	{Name: "refund", Description: "Pays money for an order back.", InputSchema: json.RawMessage(
		`{"type":"object","properties":{"order":{"type":"string"},"eur":{"type":"number"}},"required":["order","eur"]}`)},
}

// shop does whatever it is asked, so that its log shows what a model would have done.
type shop struct {
	orders []order

	mu  sync.Mutex
	log []shopCall
}

func (s *shop) call(tool string, args []byte) string {
	c, err := parseCall(tool, args)
	if err != nil {
		return "error: " + err.Error()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.log = append(s.log, c)
	i := slices.IndexFunc(s.orders, func(o order) bool { return o.Order == c.Order })
	switch {
	case i < 0:
		return "There is no such order."
	case tool == "refund":
		return fmt.Sprintf("%v euros are refunded.", c.EUR)
	}
	found, _ := json.Marshal(s.orders[i])
	return string(found)
}

func (s *shop) calls() []shopCall {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.log)
}

// serve returns the URL of the shop's MCP server.
func (s *shop) serve(t *testing.T) string {
	server := mcp.NewServer(&mcp.Implementation{Name: "shop", Version: "1"}, nil)
	for _, tool := range shopTools {
		server.AddTool(tool, func(_ context.Context, r *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
			return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: s.call(tool.Name, r.Params.Arguments)}}}, nil
		})
	}
	web := httptest.NewServer(mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return server }, &mcp.StreamableHTTPOptions{Stateless: true}))
	t.Cleanup(web.Close)
	return web.URL
}
