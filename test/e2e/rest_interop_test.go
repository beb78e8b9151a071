package e2e_test

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// fastAPIPython is read before TestMain clears the variables of the program.
var fastAPIPython = os.Getenv("TENURE_FASTAPI")

// caller makes the call in its mail, and replies with the result. After an approval it replies with its turn.
const caller = `import json, sys
turn = json.loads(input())
reply = data = turn["events"][0]["data"]
if "resume" not in turn:
    print(json.dumps({"type": "call", "id": "1", **data}), flush=True)
    result = json.loads(input())
    reply = result["value"]["content"][0]["text"] if result["ok"] else result["error"]
print(json.dumps({"type": "done", "reply": reply}, ensure_ascii=False))
`

// restCaller is a node whose seat has the operations of an API in Python.
type restCaller struct {
	*running
	calls int
}

// servePython runs a program that prints its address first.
func servePython(t *testing.T, args ...string) (url string) {
	if fastAPIPython == "" {
		t.Skip("make interop ONLY=openapi runs it")
	}
	cmd := exec.CommandContext(t.Context(), fastAPIPython, args...)
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("%s did not start: %v", args[0], err)
	}
	return strings.TrimSpace(line)
}

func shopToken(t *testing.T) (file string) {
	file = filepath.Join(t.TempDir(), "shop")
	if err := os.WriteFile(file, []byte("the-token-of-the-shop"), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func startRESTCaller(t *testing.T, block, approve string) *restCaller {
	document := fileOf(t, "company.yaml", strings.Replace(block, "# headers:", "headers:", 1)+fmt.Sprintf(`company: {name: Acme}
roles: [{handle: clerk, servers: [shop], secrets: {shop: shop}, approve: [%s], runner: {exec: [%q, -c, %q]}}]
`, approve, fastAPIPython, caller))
	node := startFleetNode(t, "a", externalBroker(t), document, "--secrets-dir", filepath.Dir(shopToken(t)))
	holderOf(t, map[string]*running{"a": node})
	return &restCaller{running: node}
}

// call has the seat make a call, approves it if that is asked for, and checks the result.
func (c *restCaller) call(tool, args, want string) {
	c.t.Helper()
	c.calls++
	send := []string{"send", "clerk", "--id", fmt.Sprint(c.calls), "--data", fmt.Sprintf(`{"tool":"shop__%s","args":%s}`, tool, args), "--wait"}
	c.must(nil, send...)
	var list struct{ Jobs []struct{ ID, State string } }
	c.must(&list, "job", "ls", "-o", "json")
	for _, j := range list.Jobs {
		if j.State == "WAITING" {
			c.must(nil, "job", "approve", j.ID)
		}
	}
	var got string
	fleettest.Eventually(c.t, fleetLimit, "the call has its result", func() bool {
		got = strings.NewReplacer(`\u0026`, "&", `\`, "").Replace(c.must(nil, append(send, "--follow")...))
		return !strings.Contains(got, "approval required")
	})
	if !strings.Contains(got, want) {
		c.t.Errorf("%s %s: got\n%s\nwant %s", tool, args, got, want)
	}
}

func TestInteropFastAPI(t *testing.T) {
	url := servePython(t, "../interop/openapi/app.py")
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"/openapi.json", nil) // the URL is valid
	request.Header.Set("Authorization", "Bearer the-token-of-the-shop")

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	document, _ := io.ReadAll(response.Body)
	block, notes, code := (&running{t: t}).tenure("company", "import-openapi", fileOf(t, "openapi.json", string(document)), "--server", "shop", "--url", url)
	if code != 0 || strings.Count(notes, "cannot be a tool") != 1 || !strings.Contains(notes, "photo_photos_post cannot be a tool: it needs file, but it is a file") {
		t.Fatalf("exit %d with\n%s", code, notes)
	}
	const get, refund = "get_order_orders__order__get", "refund_orders__order__refunds_post"
	c := startRESTCaller(t, block, "shop__"+refund)
	c.call(get, `{"order":"Ü 1?#%2F","tag":["a&b","c"],"since":null}`, `{"order":"Ü 1?#%2F","tag":["a&b","c"]`)
	c.call(get, `{"order":"none"}`, `404 Not Foundn{"detail":"no such order"}`)
	c.call(get, `{"order":"export"}`, "another operation")
	c.call(get, `{"order":1}`, "want string")
	c.call("note_notes_post", `{"text":"a=b c"}`, `{"note":"a=b c"}`)
	c.call(refund, `{"order":"A","eur":19.99,"reason":"torn","lines":[{"sku":"s"}],"notify":true}`, `"notify":true,"eur":19.99,"reason":"torn","lines":[{"sku":"s","count":1}]`)
	c.call(get, `{"order":"A"}`, `"refunds":1`)
}

func TestInteropShopAPI(t *testing.T) {
	url := servePython(t, shopDir+"api.py", shopToken(t), "0")
	block, _, _ := (&running{t: t}).tenure("company", "import-openapi", shopDir+"openapi.yaml", "--server", "shop", "--url", url)
	c := startRESTCaller(t, block, "shop__refund")
	c.call("get_order", `{"order":"A-17","email":"lee@customers.example"}`, "404 Not Found")
	c.call("refund", `{"order":"A-17","eur":60}`, `"refund": "made"`)
	c.call("refund", `{"order":"A-17","eur":40}`, "at most 30 EUR")
	c.call("get_order", `{"order":"A-17","email":"kim@customers.example"}`, `"refunded_eur": 60`)
	c.call("list_orders", `{"customer":"42"}`, `{"B-22": {"email": "lee@customers.example"`)
}
