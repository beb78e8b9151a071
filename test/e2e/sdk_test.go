package e2e_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// addSDKs gives a page that installs an SDK its sources, and the user's caches and settings of npm and pip.
func (r *docsRun) addSDKs(blocks []docsBlock) {
	r.t.Helper()
	if !slices.ContainsFunc(blocks, func(b docsBlock) bool { return b.language == "sh" && strings.Contains(b.text, "./sdk/") }) {
		return
	}
	needsAgents(r.t)
	home, err := os.UserHomeDir()
	err = errors.Join(err, os.CopyFS(filepath.Join(r.dir, "sdk"), os.DirFS("../../sdk")))
	for _, name := range []string{".npm", ".npmrc", ".config/pip"} {
		if _, missing := os.Stat(filepath.Join(home, name)); missing == nil {
			link := filepath.Join(r.dir, name)
			err = errors.Join(err, os.MkdirAll(filepath.Dir(link), 0o700), os.Symlink(filepath.Join(home, name), link))
		}
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// TestProgramListsToolsAndHearsThatItIsSuspended: the list has the tools of servers, and only the result of the call
// that needs approval says that the turn is over.
func TestProgramListsToolsAndHearsThatItIsSuspended(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const agent = `read -r turn
for tool in list_tools shop__order; do
	echo '{"type":"call","id":"1","tool":"'$tool'","args":{"what":"ink"}}'; read -r result; printf %s "$result" >"$0/$tool"
done
echo '{"type":"done"}'`
	node := startNode(t, "run", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--company", fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
servers:
  shop: {command: [%q, test-shop, %[2]q]}
roles:
  - {handle: clerk, servers: [shop], approve: [shop__order], runner: {exec: [sh, -c, %[3]q, %[2]q]}}
`, os.Args[0], dir, agent)))
	node.awaitHeld(0, 1, startLimit)
	node.suspend("order")
	listed := read(t, dir+"/list_tools")
	for _, want := range []string{`{"name":"remember",`, `{"name":"shop__order","description":"Orders something.`, `"what":{"type":"string"}`} {
		if !strings.Contains(listed, want) || strings.Contains(listed, `"suspended"`) {
			t.Errorf("want %s in %s", want, listed)
		}
	}
	if got := read(t, dir+"/shop__order"); !strings.Contains(got, "approval required") || !strings.HasSuffix(got, `"suspended":true}`) {
		t.Errorf("the call's result is %s", got)
	}
}

// TestFrameworksMakeAnApprovedCallOnce: one node is killed while the call waits for approval, and the next while the
// model reads its result. The third finishes the work.
func TestFrameworksMakeAnApprovedCallOnce(t *testing.T) {
	examples := os.Getenv("FRAMEWORKS_DIR")
	if examples == "" {
		t.Skip("needs LangGraph and the AI SDK; `make interop ONLY=frameworks` installs them and runs this")
	}
	for name, program := range map[string][]string{
		"langgraph": {filepath.Join(examples, ".venv/bin/python"), filepath.Join(examples, "langgraph_agent.py")},
		"ai-sdk":    {"node", filepath.Join(examples, "ai_sdk_agent.mts")},
	} {
		t.Run(name, func(t *testing.T) { approveThroughKilledNodes(t, program) })
	}
}

// orderingModel makes a call that fails, and then orders paper. Its first answer to the order's result never ends.
func orderingModel(resumes *atomic.Int64) *modeltest.Server {
	return modeltest.New(llm.ChatCompletions, func(r modeltest.Request) modeltest.Answer {
		switch last := r.Last(); {
		case strings.Contains(last.Content, "ordered paper") && strings.Contains(last.Content, "We need paper."):
			if resumes.Add(1) == 1 {
				return modeltest.Answer{Text: "One moment, please.", Fault: modeltest.Stalled}
			}
			return modeltest.Answer{Text: "The paper is ordered."}
		case last.Role == llm.Tool:
			return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__order", Args: `{"what":"paper"}`}}}
		}
		return modeltest.Answer{Text: "Let me see.", Calls: []modeltest.Call{{Name: "remember", Args: `{"text":""}`}}}
	})
}

func approveThroughKilledNodes(t *testing.T, program []string) {
	var resumes atomic.Int64
	script := orderingModel(&resumes)
	endpoint := httptest.NewServer(script)
	t.Cleanup(endpoint.Close)
	dir := t.TempDir()
	server := shopServer(dir)
	shop := httptest.NewServer(mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return server }, nil))
	t.Cleanup(func() {
		for session := range server.Sessions() { // killed nodes end none
			session.Close()
		}
		shop.Close()
	})
	command, _ := json.Marshal(program)
	company := fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
providers:
  main: {api: openai-chat, url: "%s/v1"}
servers:
  shop: {url: %q}
roles:
  - handle: clerk
    servers: [shop]
    approve: [shop__order]
    env: {MODEL: scripted}
    runner: {exec: %s, model_provider: main, keep_alive: 5m}
`, endpoint.URL, shop.URL, command))
	url := externalBroker(t)
	start := func(id string) *running {
		n := startIsolating(t, fleetNode(t, id, url, company, "--coordination-lease-ttl-seconds", "10")...)
		n.await(fleetLimit, `msg=seat_attached .*seat=clerk`)
		return n
	}
	a := start("a")
	a.must(nil, "send", "clerk", "--id", "order", "--data", `{"text":"We need paper."}`)
	a.await(3*time.Minute, `msg=turn_completed .*seat=clerk`)
	id := a.suspend("order", "--data", `{"text":"We need paper."}`).ID
	a.Kill()

	b := start("b")
	if _, err := os.Stat(dir + "/orders"); err == nil {
		t.Error("the order was made before its approval")
	}
	b.must(nil, "job", "approve", id)
	fleettest.Eventually(t, 3*time.Minute, "the model reads the result", func() bool { return resumes.Load() > 0 })
	b.Kill()

	c := start("c")
	j := c.jobEnd(id)
	done := c.must(nil, "send", "clerk", "--id", "order", "--data", `{"text":"We need paper."}`, "--wait", "--follow", "-o", "json")
	if *j.Outcome != model.JobOutcomeMade || !strings.Contains(done, `"reply": "The paper is ordered."`) {
		t.Errorf("the job is %s, and its turn %s", j.raw, done)
	}
	if got := read(t, dir+"/orders"); got != "paper\n" {
		t.Errorf("the shop was asked for %q, want paper, once", got)
	}
	requests := script.Requests()
	if len(requests) != 4 || len(script.Refusals()) > 0 || !slices.Contains(requests[0].Tools, "shop__order") ||
		!strings.HasPrefix(requests[1].Last().Content, "error: remember refused") {
		t.Errorf("the model refused %q, and got %d requests, want 4: %+v", script.Refusals(), len(requests), requests)
	}
	fleettest.Eventually(t, time.Minute, "three answers are charged", func() bool {
		var used struct {
			Usage []struct{ Tokens, CachedTokens int }
		}
		c.must(&used, "usage", "-o", "json")
		return used.Usage[0].Tokens == 3*1050 && used.Usage[0].CachedTokens == 3*600 // see modeltest.Usage
	})
	c.must(nil, "audit")
}
