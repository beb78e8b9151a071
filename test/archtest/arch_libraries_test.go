package archtest_test

import (
	"fmt"
	"strings"
)

// thirdPartyRule says which packages may import the modules under a prefix.
type thirdPartyRule struct {
	prefix string
	in     paths
	tests  paths // packages whose tests and test helpers may as well
	why    string
}

const testsWhy = "a test library has no place in the product"

// thirdParty lists every module the code may import directly.
var thirdParty = []thirdPartyRule{
	{"github.com/nats-io/", "internal/broker internal/broker/bus internal/broker/server test/bench/...", "internal/node test/chaos test/e2e",
		"its pitfalls (stale direct gets, unfenced acks, two conflict codes) are handled once, in internal/broker"},
	{"github.com/ThreeDotsLabs/watermill", "internal/broker internal/broker/bus", "", "its reordering after a Nack and its lost acks must not leak"},
	{"github.com/minio/highwayhash", "internal/broker/damage", "", "it is the checksum of NATS's files"},
	{"github.com/dgraph-io/", "badgerstore", "", "rows and checkpoint share one transaction in badgerstore"},
	{"github.com/segmentio/encoding", "badgerstore", "", "it decodes disposable rows; events and input from outside go through the standard library"},
	{"github.com/gofrs/flock", "internal/node internal/job/sandbox badgerstore internal/broker", "", "whoever owns a folder locks it"},
	{"github.com/cenkalti/backoff", "internal/lib/retry", "", "pauses have no jitter, which is set in one place"},
	{"github.com/tmaxmax/go-sse", "graph/client", "",
		"it drops the field retry and a last event without a blank line, which models and MCP servers send, and is slow for events of many MiB"},
	{"github.com/99designs/gqlgen", "graph graph/model", "", "GraphQL ends at graph"},
	{"github.com/vektah/gqlparser", "graph graph/client", "cmd/node/cli internal/node test/...", "GraphQL ends at graph"},
	{"github.com/coder/websocket", "graph internal/channel/slack internal/agent/runner/service", "internal/node",
		"only the API, Slack's Socket Mode and services speak WebSocket"},
	{"cel.dev/cel-go", "internal/config/expr", "", "the expressions of rules are CEL"},
	{"github.com/hashicorp/golang-lru/v2", "graph internal/agent/llm internal/channel/webchat internal/config/expr internal/job/forge internal/agent/runner", "",
		"recent events, addresses, expressions and schemas are kept in memory"},
	{"github.com/golang-jwt/jwt/v5", "internal/channel/webchat internal/job/forge", "internal/node",
		"sites sign their users in with the libraries that they have, and a GitHub App signs its requests"},
	{"github.com/coreos/go-oidc/v3", "graph/signin", "", "ID tokens are checked in one place"},
	{"github.com/spf13/", "cmd/node/cli cmd/node/demo cmd/node/dev internal/config/nodeconfig", "",
		"commands are parsed in cmd alone; what a flag says of the node file is decided beside it"},
	{"github.com/mattn/go-isatty", "internal/lib/display", "", "whether a person reads along is found out in one way"},
	{"github.com/goccy/go-yaml", "internal/config/strictyaml", "internal/config/companyschema internal/node/metrics test/...",
		"YAML is for files that people write: company.yaml and node.yaml"},
	{"github.com/prometheus/", "internal/node/metrics", "", "what a metric is called is decided in one place; whoever is measured knows an interface"},
	{"github.com/agnivade/levenshtein", "internal/config/strictyaml", "", "did-you-mean is for people who write files and commands"},
	{"golang.org/x/net/idna", "internal/config/nodeconfig internal/history/erase/finder", "", "people write a domain in their own script, and programs send it in ASCII"},
	{"github.com/netresearch/go-cron", "internal/config/cron", "", "its defaults differ from crontab, and are corrected in one place"},
	{"github.com/coder/acp-go-sdk", "internal/agent/runner/acp", "", "one package speaks the Agent Client Protocol"},
	{"github.com/slack-go/slack", "internal/channel/slack", "", "one package speaks Slack's Web API"},
	{"github.com/standard-webhooks/", "internal/channel/callback internal/channel/hook", "", "deliveries are verified where they arrive"},
	{"github.com/emersion/", "internal/channel/email", "test/interop/email", "one package speaks IMAP and SMTP"},
	{"golang.org/x/net/publicsuffix", "internal/lib/maildomain", "", "a robot may change its subdomain, and only the list says where a domain begins"},
	{"golang.org/x/net/http/httpproxy", "internal/lib/egress", "", "the proxy of a program reads the node's own as net/http does"},
	{"golang.org/x/net/netutil", "internal/lib/egress", "", "it bounds the connections of a program"},
	{"golang.org/x/net/html", "internal/channel/email/... internal/estate/documents", "", "only e-mail and documents come as HTML"},
	{"golang.org/x/text", `internal/estate/documents internal/history/rehearsal/cases internal/mail/conversation
		internal/lib/charsets internal/lib/textsearch internal/lib/visible`, "internal/channel/email internal/config/openapi",
		"a search treats equivalent Unicode spellings as equal"},
	{"github.com/blevesearch/", "internal/lib/textsearch", "", "word breaking and stems are for searching texts, and nothing else reads them"},
	{"github.com/modelcontextprotocol/", "cmd/node/demo graph/mcpapi internal/agent/tool/gateway internal/agent/tool/toolserver", "internal/agent/runner/program test/e2e",
		"MCP is spoken with agents, tool servers and callers of the API; the demo has a server"},
	{"golang.org/x/oauth2", "graph/signin internal/config/secret/oauth", "", "a node's own tokens are cached and masked in one place; the sign-in takes those of people"},
	{"github.com/yuin/goldmark", "internal/channel/email/markdown internal/estate/documents internal/job/forgetext", "",
		"e-mail is sent as HTML, documents are split at their headings, and code in a comment is not defused"},
	{"go.opentelemetry.io/", "internal/lib/tracing internal/node/otlp", "internal/node internal/turn test/e2e", "what a span records is decided in one place"},
	{"google.golang.org/protobuf", "", "test/e2e", "tests read the spans that nodes export"},
	{"github.com/google/jsonschema-go", "internal/agent/tool internal/agent/runner", "internal/config/company internal/config/companyschema",
		"what a tool's arguments may be is read off their type, once"},
	{"github.com/santhosh-tekuri/jsonschema", "internal/config/rest", "", "it checks decimal numbers exactly, so that 19.99 is a multiple of 0.01"},
	{"golang.org/x/net/http/httpguts", "internal/config/openapi internal/config/rest", "", "it says which names net/http takes for a header"},
	{"github.com/getkin/kin-openapi", "internal/config/openapi", "internal/job/forge", "only the import and forgetest read OpenAPI: nodes know the company file alone"},
	{"go.yaml.in/yaml", "internal/config/openapi", "", "OpenAPI documents are read with the parser that kin-openapi has"},
	{"github.com/JohannesKaufmann/", "internal/estate/documents", "", "documents in HTML become Markdown"},
	{"github.com/andybalholm/cascadia", "internal/estate/documents", "", "it matches the selectors of a document's styles"},
	{"github.com/tdewolff/parse", "internal/estate/documents", "", "it divides a document's styles into tokens"},
	{"github.com/klippa-app/go-pdfium", "internal/estate/documents", "", "only a sync reads PDFs, and never a node"},
	{"github.com/tetratelabs/wazero", "internal/estate/documents", "", "it confines PDFium"},
	{"golang.org/x/mod/sumdb/note", "internal/history/archive", "test/interop/archive", "segments are signed and verified in one place"},
	{"github.com/minio/minio-go/", "internal/lib/objectstore", "test/interop/archive", "S3 ends at the store of objects"},
	{"filippo.io/age", "internal/config/nodeconfig internal/history/backup", "cmd/node/setup test/e2e test/interop/archive", "only backups are encrypted"},
	{"github.com/google/uuid", `cmd/node/cli internal/node/... graph/... internal/channel/... internal/memory internal/estate internal/turn
		internal/agent/meter internal/agent/runner/program internal/agent/tool/toolserver commands internal/config/company internal/broker/bus`, everything,
		"ids are minted at the edge and travel inside commands; company derives an agent's from its name (G1)"},
	{"github.com/klauspost/compress", "internal/mail/journal internal/agent/runner/session internal/broker", "", "compression belongs to what stores or ships"},
	{"golang.org/x/sync", `test/bench/... cmd/node/cli cmd/node/dev internal/node/... graph internal/history/backup internal/history/erase/eraser
		internal/channel/... internal/job/... internal/memory internal/turn internal/agent/runner/model internal/agent/tool/mcpclient internal/mail/... internal/fleet/...
		commands internal/config/secret/oauth internal/broker internal/broker/server`, everything, "goroutines belong to the shell"},
	{"golang.org/x/time", "internal/node/otlp internal/history/erase/eraser internal/channel/... internal/job/forge internal/broker internal/broker/server",
		everything, "time belongs to the shell"},
	{"golang.org/x/sys", `test/bench/... cmd/node/cli graph internal/config/statedir internal/broker internal/broker/server
		internal/lib/clock internal/lib/platform internal/lib/subprocess`, everything, "system calls belong to the shell"},
	{"pgregory.net/rapid", "", everything, testsWhy},
	{"go.uber.org/goleak", "", everything, testsWhy},
	{"github.com/google/go-cmp", "", everything, testsWhy},
	{"github.com/cockroachdb/datadriven", "test/sim", everything, testsWhy},
	{"github.com/anishathalye/porcupine", "", everything, testsWhy},
}

// isLibrary reports whether an import path is neither ours nor of the standard library.
func isLibrary(importPath string) bool {
	host, _, _ := strings.Cut(importPath, "/")
	return strings.Contains(host, ".") && !within(importPath, module)
}

func ruleFor(importPath string) (rule thirdPartyRule, known bool) {
	for _, rule := range thirdParty {
		if strings.HasPrefix(importPath, rule.prefix) {
			return rule, true
		}
	}

	return thirdPartyRule{}, false
}

// checkThirdParty: each library has its packages, so that it can be upgraded or replaced in few places.
func checkThirdParty(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		for importPath, spec := range file.imports() {
			switch rule, known := ruleFor(importPath); {
			case !isLibrary(importPath) || rule.in.has(file.owner()):
			case !known:
				violations = append(violations, fmt.Sprintf(
					"%s: %s is not in arch_libraries_test.go: do without it, or add a row that says where and why", file.at(spec), importPath))
			case !file.test || !rule.tests.has(file.owner()):
				violations = append(violations, fmt.Sprintf(
					"%s: %s may not import %s (%s): use a package that its row in arch_libraries_test.go names", file.at(spec), file.dir(), importPath, rule.why))
			}
		}

		return violations
	})
}
