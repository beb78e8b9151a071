package cli

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

// TestDecisionOutlastsAnElection: right after a node's death, neither the job can be read nor the decision be stored.
func TestDecisionOutlastsAnElection(t *testing.T) {
	const unavailable = `{"errors":[{"message":"the broker did not answer","extensions":{"code":"UNAVAILABLE"}}]}`
	responses := []string{
		unavailable, unavailable, `{"data":{"job":{"id":"job-1","handle":"support","state":"WAITING"}}}`,
		unavailable, `{"data":{"done":{"__typename":"Accepted","position":"7"}}}`,
	}
	var requests atomic.Int32
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, responses[min(int(requests.Add(1)), len(responses))-1])
	}))
	defer node.Close()
	var out, errs bytes.Buffer
	code := Run(t.Context(), []string{"--addr", node.URL, "job", "approve", "job-1"}, nil, &out, &errs)
	if code != 0 || int(requests.Load()) != len(responses) || !strings.Contains(out.String(), "accepted") || strings.Count(errs.String(), "retrying") != 2 {
		t.Errorf("exit %d after %d requests: %s%s", code, requests.Load(), &out, &errs)
	}
}
