package toolserver_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
)

func replies(result string) func(*mcptest.Request) {
	return func(r *mcptest.Request) { r.Reply(result) }
}

// TestEveryToolIsReachable: behind empty pages, and under names that models refuse. One that needs tasks is left out.
func TestEveryToolIsReachable(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 100)
	names := []string{"ink.level", "ink.order", "ink/order", "ink_order", long + "a", long + "b"}
	b := upWith(t, bankAt(mcptest.New(t, mcptest.Handlers{
		"tools/list": func(r *mcptest.Request) {
			r.Reply(map[string]string{
				"":  `{"tools":[],"nextCursor":"b"}`,
				"b": `{"tools":[null,{"name":"research","inputSchema":{"type":"object"},"execution":{"taskSupport":"required"}}],"nextCursor":"c"}`,
				"c": `{"nextCursor":"b",` + mcptest.Tools(names...)[1:],
			}[r.Params.Cursor])
		},
		"tools/call": func(r *mcptest.Request) { r.Reply(mcptest.Text(r.Params.Name)) },
	})))
	tools := b.Tools("writer")
	if len(tools) != len(names) || tools[0].Name != "bank__ink_level" || tools[3].Name != "bank__ink_order" {
		t.Fatalf("got %q", b.turn().Names())
	}
	for i, offered := range tools {
		b.expect(offered.Name, "MADE", mcptest.Text(names[i]))
	}
}

// FuzzOfferedNames: names are valid, distinct, and independent of the list's order.
func FuzzOfferedNames(f *testing.F) {
	f.Add("a.b", "a_b")
	f.Add("注文", "在庫")
	f.Add(strings.Repeat("x", 70), strings.Repeat("x", 71))
	valid := regexp.MustCompile(`^s__[\w-]{0,61}$`)
	f.Fuzz(func(t *testing.T, a, b string) {
		got, reversed := toolserver.OfferedNames("s", []string{a, b}), toolserver.OfferedNames("s", []string{b, a})
		if a != b && (got[0] == got[1] || got[0] != reversed[1] || !valid.MatchString(got[0])) {
			t.Errorf("got %q, and reversed %q", got, reversed)
		}
	})
}

func TestNextTurnHasChangedTools(t *testing.T) {
	t.Parallel()
	var version atomic.Int32
	b := upWith(t, serves("scale", "serial"), bankAt(mcptest.New(t, mcptest.Handlers{
		"initialize": replies(`{"protocolVersion":"2025-11-25","capabilities":{"tools":{"listChanged":true}}}`),
		"tools/list": func(r *mcptest.Request) { r.Reply(mcptest.Tools(fmt.Sprint("pay", version.Load()))) },
	})))
	b.expect("scale__new", "REFUSED", "no such tool")
	b.expect("scale__grow", "MADE", "")
	b.expect("scale__new", "MADE", "")
	version.Add(1)
	b.expect("bank__pay1", "MADE", "paid")
	b.expect("bank__pay0", "REFUSED", "no such tool")
}

// TestRoleChoosesTools, also among more than a seat can have.
func TestRoleChoosesTools(t *testing.T) {
	t.Parallel()
	names := []string{"get.a", "get_b", "forget_c", "pay", "pay_all", "x.y"}
	for i := range 600 {
		names = append(names, fmt.Sprint("other", i))
	}
	spec := bankAt(mcptest.New(t, mcptest.Handlers{"tools/list": replies(mcptest.Tools(names...))}))
	if err := newBench(t, spec).up(); !strings.Contains(fmt.Sprint(err), "more than 512 tools: choose") {
		t.Errorf("with all tools: %v", err)
	}
	spec.Tools = []string{"get*", "pay", "bank__x_y", "bank*", "("}
	if got, want := upWith(t, spec).turn().Names(), []string{"bank__get_a", "bank__get_b", "bank__pay", "bank__x_y"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestResourcesAndInstructions reach an agent through the gateway, and each URI goes to its own server.
func TestResourcesAndInstructions(t *testing.T) {
	t.Parallel()
	library := func(name string) toolserver.Spec {
		return toolserver.Spec{Name: name, URL: mcptest.New(t, mcptest.Handlers{
			"initialize":               replies(`{"protocolVersion":"2025-11-25","capabilities":{"resources":{}},"instructions":"Ask ` + name + ` first."}`),
			"tools/call":               replies(`{"content":[{"type":"resource_link","name":"n","uri":"linked://` + name + `"}],"structuredContent":{"a":1},"isError":true}`),
			"resources/list":           replies(`{"resources":[{"name":"n","uri":"listed://` + name + `"}]}`),
			"resources/templates/list": replies(`{"resourceTemplates":[{"name":"n","uriTemplate":"any://` + name + `/{id}"}]}`),
			"resources/read": func(r *mcptest.Request) {
				r.Reply(fmt.Sprintf(`{"contents":[{"uri":%q,"text":"from %s"}]}`, r.Params.URI, name))
			},
		}).URL}
	}
	b := upWith(t, library("east"), library("west"))
	agent := agentOf(t, b.Servers, "writer")
	if got := agent.InitializeResult().Instructions; strings.Count(got, "Ask east first.") != 1 || !strings.Contains(got, "Ask west first.") {
		t.Errorf("the instructions are %q", got)
	}
	if r, err := agent.CallTool(t.Context(), &mcp.CallToolParams{Name: "west__pay"}); err != nil || !r.IsError || r.StructuredContent == nil {
		t.Errorf("the error result is %+v, %v", r, err)
	}
	if r, err := agent.ListResources(t.Context(), nil); err != nil || len(r.Resources) != 2 {
		t.Errorf("it lists %+v, %v", r, err)
	}
	for uri, want := range map[string]string{"linked://west": "from west", "listed://west": "from west", "any://west/7": "from west", "any://east/7": "from east", "other://x": ""} {
		r, err := agent.ReadResource(t.Context(), &mcp.ReadResourceParams{URI: uri})
		if (err != nil) != (want == "") || err == nil && (r.Contents[0].Text != want || r.Contents[0].URI != uri) {
			t.Errorf("%s: got %+v, %v; want %q", uri, r, err, want)
		}
	}
	if got, err := b.call("east__read_resource", `{"uri":"linked://east"}`); !strings.Contains(got, "from east") {
		t.Errorf("a model reads %s, %v", got, err)
	}
}
