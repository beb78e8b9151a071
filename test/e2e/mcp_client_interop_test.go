package e2e_test

import (
	"os"
	"path/filepath"
	"testing"
)

// librarian is an agent that reaches its seat's tools through the MCP client of the protocol's TypeScript SDK.
const librarian = `import { text } from "node:stream/consumers";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";

await text(process.stdin);
const seat = new Client({ name: "librarian", version: "1" });
await seat.connect(new StreamableHTTPClientTransport(new URL(process.env.SEAT_MCP_URL!), {
  requestInit: { headers: { Authorization: "Bearer " + process.env.SEAT_MCP_TOKEN } },
}));
await seat.listTools();
await seat.callTool({ name: "remember", arguments: { text: "The books are in order." } });
await seat.callTool({ name: "submit", arguments: { reply: "in order" } });
await seat.close();
`

// TestInteropFrameworksMCPClient: with the runner cli, a framework's own MCP client calls the seat's tools.
func TestInteropFrameworksMCPClient(t *testing.T) {
	packages := filepath.Join(needsAgents(t), "node_modules")
	t.Parallel()
	r := newDocsRun(t)
	if err := os.Symlink(packages, filepath.Join(r.dir, "node_modules")); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(r.dir, "librarian.mts")
	writeFile(t, program, librarian)
	company := companyFile(t, "company.yaml", `handle: librarian, runner: {prompt: You keep the books., cli: {command: [node, "`+
		program+`"], env: {SEAT_MCP_URL: "{url}", SEAT_MCP_TOKEN: "{token}"}}}`)
	r.start([]string{"dev", "--ephemeral", "--company", company})
	r.follow(docsBlock{
		text:   "tenure send librarian --wait\ntenure memory recall librarian books\n",
		output: "…\nreply \"in order\"\n…\n…The books are in order.…\n…\n",
	})
}
