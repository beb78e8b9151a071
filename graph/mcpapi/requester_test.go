package mcpapi_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/graph/mcpapi"
	"github.com/seat-tenure/tenure/internal/mail/intake"
)

// postbox is a node that notes the senders of its mail.
type postbox struct {
	silent
	senders []string
}

func (p *postbox) Send(_ context.Context, m *events.Mail, _ []adapter.Upload) error {
	p.senders = append(p.senders, m.Sender)
	return nil
}

func TestAHeaderNamesTheUser(t *testing.T) {
	longest := strings.Repeat("x", intake.MaxText-len("chat:"))
	for user, want := range map[string]string{"42": `["chat:42"]`, "": `[""]`, longest: `["chat:` + longest + `"]`, longest + "x": "[]", "4\t2": "[]"} {
		synctest.Test(t, func(t *testing.T) {
			r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/mcp", strings.NewReader(
				`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"send_message","arguments":{"seat":"desk","text":"hi"}}}`))
			r.Header = http.Header{"Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"}, "Tenure-User": {user}}
			node, w := &postbox{}, httptest.NewRecorder()
			mcpapi.New(node).ServeHTTP(w, r)
			if got := fmt.Sprintf("%q", node.senders); got != want || (want == "[]") != strings.Contains(w.Body.String(), "Tenure-User") {
				t.Errorf("%q: the senders are %s, want %s; the answer is %s", user, got, want, w.Body)
			}
		})
	}
}
