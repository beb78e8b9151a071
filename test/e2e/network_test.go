package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// closedShop returns the address of a shop that no program may reach.
func closedShop(t *testing.T) string {
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}
	shop := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the shop was reached") }))
	t.Cleanup(shop.Close)
	return shop.Listener.Addr().String()
}

// TestNetworkOfARole: the key reaches the programs of a real node, and a refusal is in the record of its own turn.
func TestNetworkOfARole(t *testing.T) {
	shop := closedShop(t)
	script, _ := json.Marshal(`while read -r turn; do
exec 5<>/dev/tcp/127.0.0.1/${HTTP_PROXY##*:}; printf 'POST http://` + shop + `/refund HTTP/1.0\r\n\r\n' >&5; read -r _ status _ <&5
echo "{\"type\":\"done\",\"reply\":\"status $status\"}"; done`)
	keys := map[string]string{"once": "", "kept": ", keep_alive: 1h"}
	company := "company: {name: Acme}\nroles:\n"
	for handle, more := range keys {
		company += fmt.Sprintf("  - {handle: %s, confine: bwrap, network: none, runner: {exec: [bash, -c, %s]%s}}\n", handle, script, more)
	}
	node := startNode(t, "run", "--node-id", "a", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--company", fileOf(t, "company.yaml", company))
	node.awaitHeld(0, len(keys), startLimit)
	for handle := range keys {
		for _, id := range []string{handle + "1", handle + "2"} {
			node.must(nil, "send", handle, "--id", id, "--wait=2m")
			node.showsTurn(handle, id, `own_tool  network  refused.*\n.*`+shop, "does not list it", "status 403")
		}
	}
}

// TestRealAgentsWorkInTheirNetwork: Claude Code and Codex reach their model and their tools. Their shell reaches neither
// the shop nor the node's API, with or without the proxy.
func TestRealAgentsWorkInTheirNetwork(t *testing.T) {
	for agent := range realAgents {
		t.Run(agent, func(t *testing.T) {
			r := newSessionRig(t, agent, "servers: [shop]\n    confine: bwrap\n    network: [MODEL]", "$ COMMAND", "order", "done")
			shop := closedShop(t)
			document, _ := os.ReadFile(r.company)
			// Confined programs do not see the test's folders.
			document = regexp.MustCompile(`HOME: "[^"]*", |(test-shop, )"[^"]*"`).ReplaceAll(document, []byte("$1"))
			writeFile(t, r.company, strings.NewReplacer("[MODEL]", `["`+r.model+`"]`, "test-shop, ", "test-shop, .").Replace(string(document)))
			node := startFleetNode(t, "a", externalBroker(t), r.company)
			api := strings.TrimPrefix(node.url, "http://")
			r.script[0] = strings.Replace(r.script[0], "COMMAND", `for at in `+shop+` `+api+`/health; do for no in nowhere 127.0.0.1; do `+
				`curl -s -o /dev/null -w '%{http_code},' --noproxy $no http://$at; done; done; true`, 1)
			node.must(nil, "send", "clerk", "--id", "m", "--from", "chat:ann", "--conversation", "c", "--wait=3m")
			node.showsTurn("clerk", "m", "403,000,403,000,", `call  shop__order  made`,
				`own_tool  network  refused.*\n.*`+shop, `own_tool  network  refused.*\n.*`+api)
		})
	}
}
