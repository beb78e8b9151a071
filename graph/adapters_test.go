package graph_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

func mcpRequest(body string) *http.Request {
	r := asAnn(httptest.NewRequest(http.MethodPost, "/mcp", strings.NewReader(body)))
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept", "application/json, text/event-stream")
	return r
}

func TestLongMCPRequestsShareMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := graph.New(acme(t).deps(t))
		const call = `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"get_result","arguments":{"seat":"ada","id":"m","wait_seconds":1}}}`
		long := call + strings.Repeat(" ", 3<<20)
		first := make(chan answer)
		go func() { first <- post(h, mcpRequest(long)) }()
		synctest.Wait()
		if got := post(h, mcpRequest(long)); got.Status != http.StatusServiceUnavailable {
			t.Errorf("beside the first: %d %.200s", got.Status, got.Raw)
		}
		for _, got := range []answer{post(h, mcpRequest(call)), <-first, post(h, mcpRequest(long))} {
			if got.Status != http.StatusOK {
				t.Errorf("with room: %d %.200s", got.Status, got.Raw)
			}
		}
	})
}

func TestWideMCPRequestsAreNotDecoded(t *testing.T) {
	h := graph.New(acme(t).deps(t))
	const ping = `{"jsonrpc":"2.0","id":1,"method":"ping"}`
	for _, c := range []struct {
		body   string
		status int
		says   string
	}{
		{"[" + ping + "]", http.StatusOK, `"result"`},
		{"[" + strings.Repeat(ping+",", 100) + ping + "]", http.StatusRequestEntityTooLarge, "at most 16 messages"},
		{`{"jsonrpc":"2.0","id":1,"method":"ping","params":{"_meta":{"a":` + string(wide(`{"":0}`, 60_000)) + `}}}`, http.StatusRequestEntityTooLarge, "too many JSON values"},
	} {
		if got := post(h, mcpRequest(c.body)); got.Status != c.status || !strings.Contains(got.Raw, c.says) {
			t.Errorf("%.80s: %d %.200s", c.body, got.Status, got.Raw)
		}
	}
}

func TestRefusedForms(t *testing.T) {
	store, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: time.Minute, Replicas: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	w := acme(t)
	c, err := company.Parse("company.yaml", []byte("company: {name: Acme}\nroles: [{handle: ada, runner: {echo: {}}, allowance: {api_tokens: {ann: {files: 1MiB}}}}]"))
	if err := errors.Join(err, broker.CreateStreams(t.Context(), store, level.Three)); err != nil {
		t.Fatal(err)
	}
	w.company = &c
	deps, role := w.deps(t), c.Roles[0]
	deps.Attachments = &attach.Store{
		Blobs: &blob.Store{Broker: store, Limit: func() int64 { return 1 << 30 }}, Allowance: role.Allowance.Check,
	}
	const head, end = "--b\r\nContent-Disposition: form-data; name=f; filename=a", "\r\n--b--\r\n"
	long := strings.Repeat("a", 20<<10)
	for _, c := range []struct {
		form   string
		status int
		says   string
	}{
		{head + long + "\r\n\r\nx" + end, http.StatusRequestEntityTooLarge, "shorten"},
		{head + "\r\n\r\nx", http.StatusBadRequest, "did not arrive whole"},
		{head + "\r\n\r\n" + strings.Repeat("a", 2<<20) + end, http.StatusTooManyRequests, "allowance.api_tokens"},
	} {
		r := asAnn(httptest.NewRequest(http.MethodPost, "/seats/ada/mail", strings.NewReader(c.form)))
		r.Header.Set("Content-Type", "multipart/form-data; boundary=b")
		if got := post(graph.New(deps), r); got.Status != c.status || !strings.Contains(got.Raw, c.says) {
			t.Errorf("got %d %.200s, want %d", got.Status, got.Raw, c.status)
		}
	}
}
