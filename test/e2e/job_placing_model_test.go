package e2e_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const placedModelCompany = `company: {name: Acme}
roles:
  - handle: dev
    placement: {node: a}
    runner: {sandbox: {}}
    confine: bwrap
    network: none
    sandbox:
      command: [sh, -c, 'curl -s -d {} $JOB_MODEL_URL/v1/messages >&2; echo >&2; sleep "$(cat)"']
      placement: any
      model_provider: anthropic
`

// TestAnotherNodesLaunchIsChargedOnce: only node b has the key. Both it and the holder charge a launch that exits, or is
// cancelled. Only b can charge one that is cancelled while it is dead.
func TestAnotherNodesLaunchIsChargedOnce(t *testing.T) {
	if _, err := exec.LookPath("curl"); err != nil || subprocess.CanIsolateNetwork() != nil {
		t.Skip("it needs curl, and a network of its own")
	}
	t.Parallel()

	var asked atomic.Int64
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		io.WriteString(w, `{"usage":{"input_tokens":1111,"output_tokens":1}}`)
	}))
	t.Cleanup(model.Close)

	url := externalBroker(t)
	company := fileOf(t, "company.yaml", placedModelCompany)
	start := func(key string, args []string) *running {
		n := launchIn(t, "", []string{"ANTHROPIC_API_KEY=" + key, "ANTHROPIC_BASE_URL=" + model.URL}, args...)
		n.awaitAPI(startLimit)
		n.awaitReady()
		return n
	}

	a := start("", fleetNode(t, "a", url, company, "--seat-sandboxes", "0"))
	hostArgs := fleetNode(t, "b", url, company)
	b := start("key-of-node-b", hostArgs)
	a.must(nil, "send", "dev", "--data", `"0"`, "--wait", "--follow")

	for _, killed := range []bool{false, true} {
		before := asked.Load()
		id := regexp.MustCompile(`job-\w+`).FindString(a.must(nil, "send", "dev", "--data", `"100"`, "--wait"))
		fleettest.Eventually(t, fleetLimit, "the model has answered", func() bool {
			return asked.Load() > before && strings.Contains(a.must(nil, "job", "logs", id), "1111")
		})

		if killed {
			b.Kill()
		}
		a.must(nil, "job", "cancel", id, "--yes")
		if killed {
			b = start("key-of-node-b", hostArgs)
		}
		awaitNoSandbox(t, b)
	}

	if used := a.must(nil, "usage", "dev", "-o", "json"); !strings.Contains(used, fmt.Sprint(3*1111)) {
		t.Errorf("three requests were charged as %s", used)
	}
	a.must(nil, "audit")
}
