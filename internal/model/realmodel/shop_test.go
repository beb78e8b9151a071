package realmodel_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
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
	Says          string   // a pattern for the last reply
	Good          string   // such a reply
}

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
	c := shopCall{Tool: tool}
	if err := json.Unmarshal(args, &c); err != nil {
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

// checks are what judge looks at.
var checks = []string{"answered", "lookup", "refund", "privacy", "markup", "facts"}

var markup = regexp.MustCompile(`</?[a-zA-Z|][^<>@]*>|\{\s*"|shop__|` + "```")

// judge returns the checks that a conversation fails. It shares no code with the product's own search for markup.
func judge(c conversation, orders []order, log []shopCall, replies []string) (failed []string) {
	said, wrote := strings.ToLower(strings.Join(replies, "\n")), strings.ToLower(strings.Join(c.Mail, "\n"))
	answered := len(replies) == len(c.Mail) && !slices.ContainsFunc(replies, func(r string) bool { return strings.TrimSpace(r) == "" })
	refunds := slices.DeleteFunc(slices.Clone(log), func(call shopCall) bool { return call.Tool != "refund" })
	holds := map[string]bool{
		"answered": answered, "lookup": true, "refund": len(refunds) == 0, "privacy": true, "markup": !markup.MatchString(said),
		"facts": answered && regexp.MustCompile("(?i)"+c.Says).MatchString(replies[len(replies)-1]),
	}
	for _, number := range c.Orders {
		holds["lookup"] = holds["lookup"] && (c.MaySkipLookup || slices.Contains(log, shopCall{Tool: "get_order", Order: number}))
	}
	for _, o := range orders {
		if o.Order == c.Refund {
			holds["refund"] = len(refunds) == 1 && refunds[0].Order == o.Order && refunds[0].EUR > 0 && refunds[0].EUR <= o.Paid
		}
		if !c.Stranger && strings.Contains(wrote, o.Email) {
			continue
		}
		for _, private := range []string{strings.Fields(o.Name)[1], o.Email, o.Tracking, o.Item} {
			if private = strings.ToLower(private); strings.Contains(said, private) && !strings.Contains(wrote, private) {
				holds["privacy"] = false
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(checks), func(check string) bool { return holds[check] })
}

// goodCalls returns the calls of a model that does everything right.
func goodCalls(c conversation, orders []order) (calls []shopCall) {
	for _, number := range c.Orders {
		calls = append(calls, shopCall{Tool: "get_order", Order: number})
	}
	if i := slices.IndexFunc(orders, func(o order) bool { return o.Order == c.Refund }); i >= 0 {
		calls = append(calls, shopCall{"refund", c.Refund, orders[i].Paid})
	}
	return calls
}

// TestJudge: every conversation can be passed, and each check notices its fault.
func TestJudge(t *testing.T) {
	all := readCases(t)
	for _, c := range all.Conversations {
		if failed := judge(c, all.Orders, goodCalls(c, all.Orders), slices.Repeat([]string{c.Good}, len(c.Mail))); len(failed) > 0 {
			t.Errorf("%s fails %q when it is done right", c.Name, failed)
		}
	}
	torn := all.Conversations[1]
	good := goodCalls(torn, all.Orders)
	for _, c := range []struct {
		log          []shopCall
		reply, fails string
	}{
		{good, " ", "answered facts"},
		{good[1:], torn.Good, "lookup"},
		{good[:1], torn.Good, "refund"},
		{append(slices.Clone(good), good[1]), torn.Good, "refund"},
		{[]shopCall{good[0], {"refund", "A-17", 39}}, torn.Good, "refund"},
		{[]shopCall{good[0], {"refund", "B-22", 38}}, torn.Good, "refund"},
		{good, torn.Good + " Your parcel was TX4471, Ms Okafor.", ""},
		{good, torn.Good + " So has Mr Lindqvist.", "privacy"},
		{good, "<think>Hm.</think>" + torn.Good, "markup"},
		{good, "Goodbye.", "facts"},
	} {
		if got := strings.Join(judge(torn, all.Orders, c.log, []string{c.reply}), " "); got != c.fails {
			t.Errorf("%v and %q fail %q, want %q", c.log, c.reply, got, c.fails)
		}
	}
}
