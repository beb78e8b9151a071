package e2e_test

import (
	"bytes"
	"net/http"
	"regexp"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestMetrics proves that a running node serves its metrics beside its API, told
// by its own host, read model, log clock and broker, and that pages of other
// sites do not get them.
func TestMetrics(t *testing.T) {
	t.Parallel()
	n := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0", "--company", quietTeam(t))
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.url+"/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Sec-Fetch-Site", "cross-site")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	_ = answer.Body.Close()
	if answer.StatusCode != http.StatusForbidden {
		t.Errorf("another site's page gets %s", answer.Status)
	}
	http.DefaultClient.CloseIdleConnections()
	n.awaitHeld(0, 5, startLimit)
	n.must(nil, "send", "writer", "--wait") // the API answers beside it
	var page []byte
	api := fleettest.Client(t, n.url)
	fleettest.Eventually(t, 10*time.Second, "the turn has ended, soon after its record", func() bool {
		_, page, err = api.Get(t.Context(), "/metrics")
		return err != nil || bytes.Contains(page, []byte("\ntenure_turns_running 0\n"))
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		`tenure_build_info\{.*protocol="4".*\} 1`,
		`tenure_broker_connected 1`,
		`tenure_node_seats 5`,
		`tenure_claim_seconds_count\{outcome="done"\} 5`,
		`tenure_turns_ended_total\{outcome="completed"\} 1`,
		`tenure_log_clock_head [1-9]\d*`,
		`tenure_projection_position\{stream="fleet"\} [1-9]\d*`,
		`go_goroutines \d+`,
	} {
		if !regexp.MustCompile(`(?m)^` + line + `$`).Match(page) {
			t.Errorf("no line %s in\n%s", line, page)
		}
	}
}
