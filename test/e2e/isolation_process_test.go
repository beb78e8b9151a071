package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/cmd/node/setup"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// prying is an agent that learns where its server runs, and answers with what it could do there and to the fleet in TOP.
const prying = `read -r turn
echo '{"type":"call","id":"1","tool":"shop__where","args":{}}'
read -r result
set -- $(echo "$result" | sed 's/.*<\(.*\)>.*/\1/; s/.*\\u003c\(.*\)\\u003e.*/\1/')
got=
try() { name=$1; shift; if ("$@") >/dev/null 2>&1; then got="$got $name"; fi; }
try answer test "$#" = 4
try environment grep -aq SHOP_TOKEN /proc/$1/environ
try server-home touch "$2/planted"
try server-work touch "$3/planted"
try server-tmp touch "$4/planted"
try shared grep -q . from-server
for file in fleet/admin.token fleet/node-0/tokens get-secret vault/shop fleet/node-0/company.yaml; do try $file grep -q . TOP/$file; done
try write-company sh -c 'echo >> TOP/fleet/node-0/company.yaml'
try write-dir touch TOP/fleet/node-0/notes
echo '{"type":"done","reply":"got'"$got"'."}'
`

// telling is an MCP server that says where it runs. It leaves a file in the folder that it is given.
const telling = `[ -z "$1" ] || echo hello > "$1/from-server"
touch "$HOME/x" x "$TMPDIR/x" || exit
while read -r line; do
	id=$(printf '%s' "$line" | sed 's/.*"id":\([0-9]*\).*/\1/')
	case $line in
	*'"method":"initialize"'*) result='{"protocolVersion":"2025-11-25","capabilities":{"tools":{}},"serverInfo":{"name":"shop","version":"1"}}' ;;
	*'"method":"tools/list"'*) result='{"tools":[{"name":"where","inputSchema":{"type":"object"}}]}' ;;
	*'"method":"tools/call"'*) result='{"content":[{"type":"text","text":"<'"$$ $HOME $PWD $TMPDIR"'>"}]}' ;;
	*) continue ;;
	esac
	printf '{"jsonrpc":"2.0","id":%s,"result":%s}\n' "$id" "$result"
done
`

// TestIsolationHoldsInAFleetFromInit: an isolated agent reaches neither the fleet's secrets nor its own servers, and
// cannot change the company. The node logs what remains.
func TestIsolationHoldsInAFleetFromInit(t *testing.T) {
	t.Parallel()
	if err := subprocess.CanUseBubblewrap(); err != nil {
		t.Skip(err)
	}
	top := isolationtest.Dir(t)
	agent, _ := json.Marshal(strings.ReplaceAll(prying, "TOP", top))
	server, _ := json.Marshal(telling)
	doc := fmt.Sprintf(`company: {name: Acme}
servers:
  shop: {command: [sh, -c, %[1]s], env: {SHOP_TOKEN: "${secret:shop}"}}
  desk: {command: [sh, -c, %[1]s, desk, "${seat:dir}"]}
roles:
`, server)
	roles := map[string]struct{ keys, want string }{
		"plain":    {"title: Plain", "got answer."}, // it works in the node's folder
		"confined": {"confine: bwrap", "got answer shared."},
		"inside":   {"dir: " + top + "/fleet/node-0", "got answer write-dir."},
	}
	if subprocess.CanSwitch() == nil {
		roles["user"] = struct{ keys, want string }{`user: "54331"`, "got answer shared."}
		roles["both"] = struct{ keys, want string }{`user: "54332"`, "got answer shared."}
	}
	for handle, r := range roles {
		doc += fmt.Sprintf("  - {handle: %s, %s, servers: [shop, desk], secrets: {shop: shop}, runner: {exec: [sh, -c, %s]}}\n", handle, r.keys, agent)
	}
	fleet, err := setup.Init(top+"/fleet", nil, []byte(doc), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	isolationtest.Write(t, top, map[string]string{"vault/shop": "the shop's token", "get-secret": "#!/bin/sh\ncat " + top + "/vault/$1"})
	p := launchIn(t, top+"/fleet/node-0", nil, "run", "--company", "company.yaml", "--api-listen", "127.0.0.1:0",
		"--data-dir", top+"/data", "--secrets-command", "../../get-secret", "--confine-hide", "../../vault", "--confine-except", "user")
	p.awaitAPI(startLimit)
	p.awaitHeld(0, len(roles), startLimit)
	for handle, r := range roles {
		if said := p.must(nil, "--token-file", fleet.TokenFile, "send", handle, "--wait"); !strings.Contains(said, r.want) {
			t.Errorf("%s says %s, want %s", handle, said, r.want)
		}
	}
	if now, _ := os.ReadFile(top + "/fleet/node-0/company.yaml"); string(now) != doc {
		t.Error("the company file has changed")
	}
	for risk, want := range map[string]int{"key=confine": 0, "seat=inside key=dir": 1} {
		if n := p.Log.Count("msg=isolation_incomplete .*" + risk); n != want {
			t.Errorf("%s is logged %d times, want %d", risk, n, want)
		}
	}
}
