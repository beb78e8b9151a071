package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestImportSaysWhatCallsNeed(t *testing.T) {
	file := fileOf(t, "api.yaml", `openapi: 3.2.0
servers: [url: "https://test.depot.example/v1", url: "https://depot.example/v1"]
paths:
  /a: {get: {operationId: audit, security: [staff: []]}}
  /b: {get: {operationId: bay, security: [app: [read], key: []]}, put: {operationId: bay, security: [app: [write]]}}
components:
  securitySchemes: {key: {type: apiKey, in: header, name: X-Key}, staff: {type: http, scheme: basic}, app: {type: oauth2, flows: {clientCredentials: {tokenUrl: /login}}}}
`)
	out, notes, code := importOpenAPI(t, file, "--server", "s")

	for _, want := range []string{
		`# oauth: {token_url: "https://test.depot.example/login"`, `scopes: "read write"`, "put_b:",
		"also offers to sign in with the header X-Key",
		"audit signs in differently, with the header Authorization: Basic", "also has https://depot.example/v1",
	} {
		if code != 0 || !strings.Contains(out+notes, want) {
			t.Errorf("got exit %d with\n%s%swant %s", code, out, notes, want)
		}
	}
}

func TestImportClosesWithWhatIsOnlyWorthKnowing(t *testing.T) {
	text := `openapi: 3.1.0
servers: [url: /v1]
paths:
  /bays: {get: {operationId: bays, parameters: [{name: X-Depot, in: header}, {name: a, in: cookie}, {name: b, in: cookie}]}}
  /far: {get: {operationId: far, servers: [url: /v2], parameters: [{name: $top, in: query}, {name: X-Far, in: header}]}}
`
	var tools []string
	for i := range 52 {
		text += fmt.Sprintf("  /c%02d: {get: {operationId: c%02[1]d, parameters: [{name: 'f[%[1]d]', in: query}]}}\n", i)
		tools = append(tools, fmt.Sprintf("c%02d", i))
	}
	file := fileOf(t, "api.yaml", text)

	_, got, code := importOpenAPI(t, file, "--server", "s")
	want := `tenure: far cannot be a tool: it is at /v2, and the others are at /v1; import it as a server of its own
tenure: bays lets the agent set the header X-Depot; if that is a key or has a fixed value, move it to the server's headers
tenure: the document does not say where the API is: replace https://s.example/v1, or give --url
tenure: worth knowing: bays is imported without a, because it is in a cookie. It is imported without b, because it is in a cookie
tenure: worth knowing: 52 tools have new names for some arguments, which rules and bind must use: ` + strings.Join(tools[:50], ", ") + ` and 2 more
`
	if code != 0 || got != want {
		t.Errorf("got exit %d with\n%swant\n%s", code, got, want)
	}

	_, got, code = importOpenAPI(t, file, "--server", "s", "--url", "https://depot.example", "--operations", "c09=crates")
	want = "tenure: worth knowing: crates has new names for some arguments (f_9); use those in rules and bind\n"
	if code != 0 || got != want {
		t.Errorf("one operation: got exit %d with\n%swant\n%s", code, got, want)
	}
}
