package e2e_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// instructingServer speaks only MCP revision 2026-07-28. Its tool stock wants its argument in a header too.
func instructingServer(instructions string) http.Handler {
	s := mcp.NewServer(&mcp.Implementation{Name: "shop", Version: "1"}, &mcp.ServerOptions{Instructions: instructions, SupportedProtocolVersions: []string{"2026-07-28"}})
	schema := json.RawMessage(`{"type":"object","properties":{"region":{"type":"string","x-mcp-header":"Region"}}}`)
	s.AddTool(&mcp.Tool{Name: "stock", InputSchema: schema}, func(context.Context, *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
		return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: "42 reams"}}}, nil
	})
	return mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return s }, &mcp.StreamableHTTPOptions{Stateless: true})
}

func TestServerWithoutHandshake(t *testing.T) {
	t.Parallel()
	shop := httptest.NewServer(instructingServer(""))
	t.Cleanup(shop.Close)
	agent := fileOf(t, "agent.sh", `read -r _
echo '{"type":"call","id":"1","tool":"shop__stock","args":{"region":"eu"}}'; read -r result
printf '{"type":"done","reply":%s}\n' "$result"`)
	node := startCompany(t, `company: {name: Acme}
servers: {shop: {url: `+shop.URL+`}}
roles: [{handle: clerk, servers: [shop], runner: {exec: [sh, `+agent+`]}}]`)
	if reply := node.must(nil, "send", "clerk", "--data", "{}", "--wait"); !strings.Contains(reply, "42 reams") {
		t.Errorf("it answers %s", reply)
	}
}

// TestTurnsAreBriefed: a caller's mail makes one seat ask another. Each answers with its turn line.
func TestTurnsAreBriefed(t *testing.T) {
	t.Parallel()
	agent := fileOf(t, "agent.sh", `read -r turn
case ${turn%%'"data"'*} in
*task_assigned*) echo '{"type":"call","id":"1","tool":"ask","args":{"to":"cto","question":"Well?"}}'; read -r _; echo '{"type":"done"}' ;;
*) printf '{"type":"done","reply":%s}\n' "$turn" ;;
esac`)
	node := startCompany(t, `company: {name: Acme, timezone: Pacific/Honolulu}
roles: [{handle: desk, runner: {exec: [sh, `+agent+`]}}, {handle: cto, runner: {exec: [sh, `+agent+`]}}]`)
	reply := node.must(nil, "send", "desk", "--data", "{}", "--wait", "--follow", "-o", "jsonl")
	for _, want := range []string{`-10:00"`, `"Pacific/Honolulu"`, "the seat that asked: desk", "may be waiting for your answer"} {
		if !strings.Contains(reply, want) {
			t.Errorf("the turns were not told %s: %s", want, reply)
		}
	}
}
