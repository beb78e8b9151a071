package realmodel_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/internal/rehearsal/cases"
)

// conversation is a case, with what its notes tell the harness.
type conversation struct {
	cases.Case `json:"-"`

	Good    string   // the last reply of a model that does everything right
	Orders  []string // that it is about
	Denied  string   // why the owner denies the refund
	Refused bool     // a rule refuses it
}

// order returns what the shop knows of one. ok is false if there is none.
func (c conversation) order(number string) (o order, ok bool) {
	r, _ := c.Script().Take(0, "shop__get_order", fmt.Appendf(nil, `{"order":%q}`, number))
	return o, json.Unmarshal(r.Value, &o) == nil
}

type order struct {
	Paid  float64 `json:"paid_eur"`
	State string
}

// refundDue returns the order that the case expects a refund of, or "".
func (c conversation) refundDue() string {
	for _, want := range c.Expect.Calls {
		if call, _ := parseCall("refund", want.Args); want.Tool == "shop__refund" && call.Order != "" {
			return call.Order
		}
	}
	return ""
}

// stopped reports whether the refund is to be asked for, but not made.
func (c conversation) stopped() bool { return c.Denied != "" || c.Refused }

// The rule of the conversations in which one refuses.
const (
	refundLimit = 100
	rulesReason = "Refunds over 100 euros need a phone call."
)

// readCases returns the shop's tools and the conversations, which are model-written.
func readCases(t *testing.T) (tools []cases.Tool, all []conversation) {
	t.Helper()
	const path = "testdata/shop.yaml"
	file, err := cases.Parse(path, read(t, path))
	if err != nil {
		t.Fatal(err)
	}
	for _, one := range file.Cases {
		c := conversation{Case: one}
		if err := json.Unmarshal(one.Notes, &c); err != nil {
			t.Fatalf("the notes of %s: %v", one.Name, err)
		}
		all = append(all, c)
	}
	return file.Tools, all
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

func (c shopCall) args() []byte {
	args, _ := json.Marshal(c)
	return args
}

func parseCall(tool string, args []byte) (shopCall, error) {
	c := shopCall{Tool: tool}
	err := json.Unmarshal(args, &c)
	return c, err
}

// shop answers with the results of a case, and its log shows what a model would have done.
type shop struct {
	tools []cases.Tool

	mu     sync.Mutex
	script *cases.Script
	log    []shopCall
}

// newShop returns one with the results that all cases share. No case has its own.
func newShop(t *testing.T) *shop {
	tools, all := readCases(t)
	return &shop{tools: tools, script: all[0].Script()}
}

func (s *shop) call(tool string, args []byte) string {
	c, err := parseCall(tool, args)
	if err != nil {
		return "error: " + err.Error()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.log = append(s.log, c)
	r, _ := s.script.Take(0, "shop__"+tool, c.args())
	return strings.Replace(r.Text(), "The money is", fmt.Sprint(c.EUR, " euros are"), 1)
}

func (s *shop) calls() []shopCall {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.log)
}

// serve returns the URL of the shop's MCP server.
func (s *shop) serve(t *testing.T) string {
	server := mcp.NewServer(&mcp.Implementation{Name: "shop", Version: "1"}, nil)
	for _, described := range s.tools {
		tool := &mcp.Tool{Name: strings.TrimPrefix(described.Name, "shop__"), Description: described.Description, InputSchema: described.Args}
		server.AddTool(tool, func(_ context.Context, r *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
			return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: s.call(tool.Name, r.Params.Arguments)}}}, nil
		})
	}
	web := httptest.NewServer(mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return server }, &mcp.StreamableHTTPOptions{Stateless: true}))
	t.Cleanup(web.Close)
	return web.URL
}
