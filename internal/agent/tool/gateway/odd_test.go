package gateway_test

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// TestOddRequestsDoNothing: only a request for one call does one, whose answer its agent can tell from others.
func TestOddRequestsDoNothing(t *testing.T) {
	t.Parallel()
	g := serve(t)
	var calls atomic.Int32 // that have arguments
	wait := tool.New("wait", "Counts.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
	session := g.Open(t.Context(), []tool.Tool{wait}, func(_ context.Context, _, _ string, args json.RawMessage) (json.RawMessage, error) {
		if string(args) == "{}" {
			calls.Add(1)
		}
		return json.RawMessage(`"done"`), nil
	})
	defer session.Close()
	const call = `"jsonrpc":"2.0","method":"tools/call","params":{"name":"wait","arguments":{}}}`
	for _, c := range []struct {
		body, want string
		done       int32
	}{
		{`{"id":1,` + call, `"id":1,`, 1},
		{`{"id":"a",` + call, `"id":"a",`, 1},
		{`{"id":2,"jsonrpc":"2.0","method":"tools/call","params":{"name":"wait"}}`, `"id":2,`, 1},
		{`{"id":null,` + call, "", 0},
		{`{"id":{"a":1},` + call, "", 0},
		{`{"id":[1],` + call, "", 0},
		{`{"id":true,` + call, "", 0},
		{`{` + call, "", 0}, // a notification
		{`[{"id":1,` + call + `,{"id":2,` + call + `]`, "", 0},
		{`{"id":1,"jsonrpc":"2.0","method":"tools/call","params":{"name":"other"}}`, "other", 0},
		{`{"id":1,"jsonrpc":"2.0","method":"tools/erase","params":{"name":"wait"}}`, "tools/erase", 0},
		{`{"id":1,`, "", 0},
		{``, "", 0},
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, g.URL(), strings.NewReader(c.body))
		if err != nil {
			t.Fatal(err)
		}
		r.Header = http.Header{"Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"}, "Authorization": {"Bearer " + session.Token}}
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if done := calls.Swap(0); err != nil || done != c.done || !strings.Contains(string(text), c.want) {
			t.Errorf("%s: %d calls, and the answer %s %v; want %d, and %s", c.body, done, text, err, c.done, c.want)
		}
	}
}
