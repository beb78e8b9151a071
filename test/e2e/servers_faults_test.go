package e2e_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestCallListAgreesWithTheServer: an agent makes parallel calls that meet lost connections, 4xx, 5xx and restarts. The
// server sees none twice, and `call ls` never contradicts what it saw.
func TestCallListAgreesWithTheServer(t *testing.T) {
	t.Parallel()
	bank, dir := mcptest.NewBank(t, 29, 96), t.TempDir()
	// The seat's program hands its endpoint to the test, which plays the agent.
	const script = `echo "$URL $KEY" >"$0/part"; mv "$0/part" "$0/endpoint"; until [ -e "$0/done" ]; do sleep 0.1; done; echo paid`
	document := fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
servers: {bank: {url: %q}}
roles: [{handle: clerk, servers: [bank], runner: {prompt: Pay., cli: {command: [sh, -c, %q, %q], env: {URL: "{url}", KEY: "{token}"}}}}]
`, bank.URL, script, dir))
	node := startFleetNode(t, "a", externalBroker(t), document)
	holderOf(t, map[string]*running{"a": node})
	node.must(nil, "send", "clerk", "--id", "invoices")
	var endpoint []string
	fleettest.Eventually(t, fleetLimit, "the turn has begun", func() bool {
		text, _ := os.ReadFile(dir + "/endpoint")
		endpoint = strings.Fields(string(text))
		return len(endpoint) == 2
	})
	var calls errgroup.Group
	calls.SetLimit(8)
	post := func(id int, method, params string) {
		calls.Go(func() error {
			r, _ := http.NewRequest(http.MethodPost, endpoint[0], strings.NewReader(fmt.Sprintf(`{"jsonrpc":"2.0","id":%d,"method":%q,"params":%s}`, id, method, params)))
			r.Header = http.Header{"Authorization": {"Bearer " + endpoint[1]}, "Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"}}
			response, err := http.DefaultClient.Do(r)
			if err != nil {
				return err
			}
			defer response.Body.Close()
			_, err = io.Copy(io.Discard, response.Body)
			return err
		})
	}
	post(0, "tools/list", `{}`)
	for i, name := range bank.Tools {
		post(i+1, "tools/call", `{"name":"bank__`+name+`"}`)
	}
	if err := calls.Wait(); err != nil {
		t.Fatal(err)
	}
	writeFile(t, dir+"/done", "")
	node.must(nil, "send", "clerk", "--id", "invoices", "--wait")
	var list struct{ Calls []apiCall }
	node.must(&list, "call", "ls", "clerk", "--limit", "200", "-o", "json")
	outcomes := map[string]string{}
	for _, call := range list.Calls {
		outcomes[strings.TrimPrefix(call.Tool, "bank__")] += call.Outcome
	}
	bank.Check(t, outcomes)
}
