package toolserver_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// everything returns the script of the protocol's reference server.
func everything(t *testing.T) string {
	dir := os.Getenv("TENURE_AGENTS")
	if dir == "" {
		t.Skip("needs the npm packages of `make interop ONLY=howto`")
	}
	return filepath.Join(dir, "node_modules/@modelcontextprotocol/server-everything/dist/index.js")
}

// everythingAt runs the reference server over HTTP, on loopback only, and returns a function that kills it.
func everythingAt(t *testing.T, port string) (kill func()) {
	const loopback = `data:text/javascript,import net from "node:net"; const listen = net.Server.prototype.listen;` +
		`net.Server.prototype.listen = function (port, done) { return listen.call(this, port, "127.0.0.1", done) }`
	cmd := exec.Command("node", "--import", loopback, everything(t), "streamableHttp")
	cmd.Env = append(os.Environ(), "PORT="+port)
	p := launcher.Run(t, cmd, 60)
	must(p.AwaitLine(0, 10*time.Minute, func(line string) bool { return strings.Contains(line, "listening") }))
	return p.Kill
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// TestInteropEverything: the reference server answers alike directly and through the gateway, over both transports
// and after a restart.
func TestInteropEverything(t *testing.T) {
	direct := connect(t, &mcp.CommandTransport{Command: exec.Command("node", everything(t))})
	t.Run("stdio", func(t *testing.T) {
		b := upWith(t, toolserver.Spec{Name: "all", Command: []string{"node", everything(t)}})
		compareAnswers(t, direct, agentOf(t, b.Servers, "writer"))
	})
	t.Run("http", func(t *testing.T) {
		addr := must(launcher.FreeAddrs(t.Context(), 1))[0]
		_, port, _ := strings.Cut(addr, ":")
		kill := everythingAt(t, port)
		agent := agentOf(t, upWith(t, toolserver.Spec{Name: "all", URL: "http://" + addr + "/mcp"}).Servers, "writer")
		compareAnswers(t, direct, agent)
		kill()
		everythingAt(t, port)
		compareAnswers(t, direct, agent)
	})
}

func compareAnswers(t *testing.T, direct, agent *mcp.ClientSession) {
	ctx, clock := t.Context(), regexp.MustCompile(`created at .*`)
	alike := func(what string, got, want any) {
		t.Helper()
		text := cmp.Transformer("text", func(s string) string { return clock.ReplaceAllString(s, "") })
		blob := cmp.Transformer("blob", func(b []byte) string { return string(b) })
		if diff := cmp.Diff(want, got, text, blob, cmp.AllowUnexported(mcp.Annotations{})); diff != "" {
			t.Errorf("%s (-direct +gateway):\n%s", what, diff)
		}
	}
	if got, want := agent.InitializeResult().Instructions, direct.InitializeResult().Instructions; want == "" || !strings.Contains(got, want) {
		t.Errorf("the instructions are %q, want %q", got, want)
	}
	got, want := map[string]mcp.Tool{}, map[string]mcp.Tool{}
	for _, tool := range must(agent.ListTools(ctx, nil)).Tools {
		got[tool.Name] = *tool
	}
	for _, tool := range must(direct.ListTools(ctx, nil)).Tools {
		offered := *tool
		offered.Name, offered.OutputSchema = "all__"+tool.Name, nil
		want[offered.Name] = offered
	}
	delete(want, "all__simulate-research-query") // needs tasks
	delete(want, "all__get-roots-list")          // only for clients with roots
	alike("tools", got, want)

	var uris []string
	for _, c := range []struct {
		name  string
		args  map[string]any
		fails bool
	}{
		{"echo", map[string]any{"message": "<Grüße> & 注文\n"}, false},
		{"get-sum", map[string]any{"a": 1.5, "b": 1 << 50}, false},
		{"get-sum", map[string]any{"a": "one"}, true},
		{"get-tiny-image", map[string]any{}, false},
		{"get-annotated-message", map[string]any{"messageType": "error", "includeImage": true}, false},
		{"get-structured-content", map[string]any{"location": "Chicago"}, false},
		{"get-resource-reference", map[string]any{"resourceType": "Text", "resourceId": 3}, false},
		{"get-resource-links", map[string]any{"count": 2}, false},
		{"trigger-long-running-operation", map[string]any{"duration": 0.1, "steps": 2}, false},
	} {
		got := must(agent.CallTool(ctx, &mcp.CallToolParams{Name: "all__" + c.name, Arguments: c.args}))
		want := must(direct.CallTool(ctx, &mcp.CallToolParams{Name: c.name, Arguments: c.args}))
		alike(c.name, []any{got.Content, got.StructuredContent, got.IsError}, []any{want.Content, want.StructuredContent, c.fails})
		for _, content := range got.Content {
			if link, ok := content.(*mcp.ResourceLink); ok {
				uris = append(uris, link.URI)
			}
		}
	}
	listed := must(direct.ListResources(ctx, nil)).Resources
	alike("resources", must(agent.ListResources(ctx, nil)).Resources, listed)
	alike("templates", must(agent.ListResourceTemplates(ctx, nil)).ResourceTemplates, must(direct.ListResourceTemplates(ctx, nil)).ResourceTemplates)
	alike("links", len(uris), 2)
	for _, uri := range append(uris, listed[0].URI) {
		alike(uri, must(agent.ReadResource(ctx, &mcp.ReadResourceParams{URI: uri})).Contents, must(direct.ReadResource(ctx, &mcp.ReadResourceParams{URI: uri})).Contents)
	}
}
