package e2e_test

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// TestOneTraceAcrossNodes: see checkOneTrace.
func TestOneTraceAcrossNodes(t *testing.T) {
	t.Parallel()
	batches := make(chan []byte, 99)
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("X-Team"); got != "acme" {
			t.Errorf("the header is %q", got)
		}
		if batch, err := io.ReadAll(r.Body); err == nil {
			batches <- batch
		}
	}))
	t.Cleanup(collector.Close)
	checkOneTrace(t, collector.URL, batches)
}

// TestInteropCollector: the OpenTelemetry Collector's receiver sees the same trace.
func TestInteropCollector(t *testing.T) {
	if os.Getenv("TENURE_AGENTS") == "" {
		t.Skip("builds the Collector's receiver; `make interop ONLY=howto` runs it")
	}
	program := filepath.Join(t.TempDir(), "collector")
	if out, err := exec.Command("go", "build", "-C", "../../tools/collector", "-o", program).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	addr := natstest.FreePorts(t, 1)[0]
	cmd := exec.Command(program, addr)
	cmd.Stderr = os.Stderr
	stdin, _ := cmd.StdinPipe()
	stdout, _ := cmd.StdoutPipe()
	lines, batches := bufio.NewScanner(stdout), make(chan []byte, 99)
	if err := cmd.Start(); err != nil || !lines.Scan() {
		t.Fatalf("the receiver did not start: %v", err)
	}
	var reading sync.WaitGroup
	reading.Go(func() {
		for lines.Scan() {
			batch, _ := base64.StdEncoding.DecodeString(lines.Text())
			batches <- batch
		}
	})
	t.Cleanup(func() { stdin.Close(); reading.Wait(); cmd.Wait() })
	checkOneTrace(t, "http://"+addr, batches)
}

// checkOneTrace sends mail over HTTP to a program, which asks a model on another node, which calls an MCP server. All
// of it is one trace without content, and program, model and server are each told their span.
func checkOneTrace(t *testing.T, collector string, batches <-chan []byte) {
	const traceID, caller = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
	var told sync.Map // a traceparent, by who received it
	bank := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		told.Store("server", r.Params.Meta["traceparent"])
		r.Reply(mcptest.Text("confidential"))
	}})
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		message := `"content":"confidential"`
		if _, again := told.LoadOrStore("model", r.Header.Get("traceparent")); !again {
			message = `"tool_calls":[{"id":"1","type":"function","function":{"name":"bank__pay","arguments":"{\"to\":\"confidential\"}"}}]`
		}
		fmt.Fprintf(w, `{"choices":[{"finish_reason":"stop","message":{"role":"assistant",%s}}],"usage":{"prompt_tokens":3000,"completion_tokens":7}}`, message)
	}))
	t.Cleanup(model.Close)
	const script = `read -r turn; if [ ! -e "$0" ]; then printf %s "$TRACEPARENT" >"$0"
echo '{"type":"call","id":"1","tool":"ask","args":{"to":"clerk","question":"confidential"}}'; read -r result; fi
echo '{"type":"done","reply":"confidential"}'`
	env := filepath.Join(t.TempDir(), "traceparent")
	document := fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
servers: {bank: {url: %q}}
roles:
  - {handle: sales, placement: {node: a}, runner: {exec: [sh, -c, %q, %q]}}
  - {handle: clerk, placement: {node: b}, servers: [bank], runner: {model: {prompt: confidential}}}
`, bank.URL, script, env))
	broker, flags := externalBroker(t), []string{"--tracing-url", collector + "/v1/traces", "--tracing-headers-file", fileOf(t, "headers", "X-Team: acme\n")}
	a := startFleetNode(t, "a", broker, document, flags...)
	holderOf(t, map[string]*running{"b": startFleetNode(t, "b", broker, document, append(flags, "--chat-url", model.URL, "--chat-model", "mock")...)})

	// The command sends through a proxy that adds the header.
	target, _ := url.Parse(a.url)
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Header.Set("traceparent", "00-"+traceID+"-"+caller+"-01")
	}})
	defer proxy.Close()
	dataDir := a.dataDir()
	a.must(nil, "--addr", proxy.URL, "--token-file", filepath.Join(dataDir, "token"), "send", "sales", "--data", `{"text":"confidential"}`)

	const sales, clerk = "/invoke_agent sales", "/invoke_agent sales/invoke_agent clerk"
	want := []string{sales, sales + "/execute_tool ask", clerk + " 6000 14", clerk + "/chat mock 3000 7", clerk + "/chat mock 3000 7", clerk + "/execute_tool bank__pay", clerk + sales}
	spans := awaitSpans(t, batches, traceID, len(want))
	path := func(id string) (names string) {
		for ; spans[id] != nil; id = fmt.Sprintf("%x", spans[id].ParentSpanId) {
			names = "/" + spans[id].Name + names
		}
		return strings.TrimPrefix("from "+id+names, "from "+caller)
	}
	var got []string
	for id, span := range spans {
		line := path(id)
		for _, attr := range span.Attributes {
			if strings.HasPrefix(attr.Key, "gen_ai.usage.") || attr.Key == "error.type" {
				line += fmt.Sprint(" ", attr.Value.GetIntValue(), attr.Value.GetStringValue())
			}
		}
		got = append(got, line)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	text, _ := os.ReadFile(env)
	told.Store("program", string(text))
	for who, want := range map[string]string{"program": sales, "model": clerk + "/chat mock", "server": clerk + "/execute_tool bank__pay"} {
		parent, _ := told.Load(who)
		if got := path(strings.TrimSuffix(strings.TrimPrefix(fmt.Sprint(parent), "00-"+traceID+"-"), "-01")); got != want {
			t.Errorf("the %s was told %q, want %q", who, got, want)
		}
	}
}

// awaitSpans returns n spans of a trace, by their ids.
func awaitSpans(t *testing.T, batches <-chan []byte, traceID string, n int) map[string]*tracepb.Span {
	spans := map[string]*tracepb.Span{}
	for late := time.After(fleetLimit); len(spans) < n; {
		var data tracepb.TracesData
		select {
		case batch := <-batches:
			if err := proto.Unmarshal(batch, &data); err != nil || strings.Contains(string(batch), "confidential") {
				t.Fatalf("%v in %q", err, batch)
			}
		case <-late:
			t.Fatalf("got only %v", spans)
		}
		for _, node := range data.ResourceSpans {
			for _, span := range node.ScopeSpans[0].Spans {
				if fmt.Sprintf("%x", span.TraceId) == traceID {
					spans[fmt.Sprintf("%x", span.SpanId)] = span
				}
			}
		}
	}
	return spans
}
