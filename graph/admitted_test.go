package graph_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/graph"
)

// TestWithdrawnWhileWaiting: the caller learns that its mail is stored, but not the reply, and can do nothing more.
func TestWithdrawnWhileWaiting(t *testing.T) {
	mail := asAnn(httptest.NewRequest(http.MethodPost, "/seats/ada/mail?wait=1m", strings.NewReader("1")))
	mail.Header.Set("Idempotency-Key", "mail-7")
	const twice = `mutation {
		a: sendMessage(handle: "ada", type: "task_assigned", data: 1, id: "mail-7", wait: "PT1M") { completion { reply } }
		b: sendMessage(handle: "ada", type: "task_assigned", data: 2) { id }
	}`
	for name, c := range map[string]struct {
		r            *http.Request
		status, sent int
		code, has    string
	}{
		"mail":          {mail, http.StatusAccepted, 1, "", `"completion":null`},
		"completion":    {asAnn(httptest.NewRequest(http.MethodGet, "/seats/ada/completions/mail-7?wait=1m", nil)), http.StatusUnauthorized, 0, "UNAUTHENTICATED", ""},
		"sendMessage":   {request(send, message(vars{"wait": "PT1M"})), http.StatusOK, 1, "UNAUTHENTICATED", `"mailSequence":"1","completion":null`},
		"two mutations": {request(twice, nil), http.StatusOK, 1, "UNAUTHENTICATED", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := acme(t)
			deps := w.deps(t)
			var valid atomic.Pointer[graph.Tokens]
			valid.Store(deps.Tokens())
			deps.Tokens = valid.Load
			answered := make(chan answer)
			go func() { answered <- post(graph.New(deps), c.r.WithContext(t.Context())) }()
			synctest.Wait()
			valid.Store(tokens(t, "reader:"+readersToken+" admin")())
			w.complete("ada", "mail-7")
			got := <-answered
			if got.Status != c.status || got.code() != c.code || len(w.sent) != c.sent || !strings.Contains(got.Raw, c.has) || strings.Contains(got.Raw, `"reply"`) {
				t.Errorf("%s: %d %s, with %d mails", name, got.Status, got.Raw, len(w.sent))
			}
		})
	}
}
