package e2e_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner/acp/acptest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// The test binary is also a scripted agent, which keeps its sessions where Gemini CLI does.
func init() {
	if len(os.Args) > 2 && os.Args[1] == "test-acp" {
		home := os.Getenv("GEMINI_CLI_HOME")
		if home == "" {
			home = os.Getenv("HOME")
		}
		(&acptest.Agent{Sessions: filepath.Join(home, ".gemini/tmp/work/chats")}).Serve(context.Background(), os.Stdin, os.Stdout)
		os.Exit(0)
	}
}

// scriptedACP starts a node whose seat clerk has that agent. Its home is dir, which also has the shop's orders.
func scriptedACP(t *testing.T, runner, role string) (node *running, dir string) {
	dir = t.TempDir()
	node = startProgram(t, os.Args[0], "run", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--company", fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
servers:
  shop: {command: [%q, test-shop, %[2]q]}
roles:
  - {handle: ada, kind: human}
  - {handle: clerk, env: {HOME: %[2]q}, memory: {scope: conversation}, runner: {acp: [%[1]q, test-acp, gemini], prompt: Help., %[3]s}, %[4]s}
`, os.Args[0], dir, runner, role)))
	node.awaitReady()
	return node, dir
}

// script has clerk do the steps in a conversation, and requires that its reply has want.
func (p *running) script(conversation, want string, steps ...string) {
	p.t.Helper()
	if got := p.must(nil, "send", "clerk", "--conversation", conversation, "--data", acptest.Script(steps...), "--wait=4m", "-o", "jsonl"); !strings.Contains(got, want) {
		p.t.Fatalf("after %q it answers %s, want %s", steps, got, want)
	}
}

func spent(usd string) []string {
	return []string{
		"say Done.", `update {"sessionUpdate":"usage_update","used":1,"size":9,"cost":{"amount":` + usd + `,"currency":"USD"}}`,
		`end {"stopReason":"end_turn","usage":{"inputTokens":90,"outputTokens":10,"totalTokens":100}}`,
	}
}

// TestACPSession: a conversation has its session and its files, also after an approval. Its dollars count once.
func TestACPSession(t *testing.T) {
	t.Parallel()
	node, dir := scriptedACP(t, "session: conversation", "concurrency: 2, servers: [shop], supervisor: ada, approve: [shop__order]")
	node.script("ann", "Done.", append([]string{"learn tulip", "write notes rose"}, spent("0.25")...)...)
	node.script("ann", "Done.", spent("0.75")...)
	node.script("bob", `"[] []"`, "recall", "read notes", "tell")
	fleettest.Eventually(t, time.Minute, "the usage of three turns", func() bool {
		u := node.usage("clerk")
		return u.Turns == 3 && u.Tokens == 200 && u.USD == 0.75 && u.Unreported == 1
	})

	order := []string{"send", "clerk", "--id", "order", "--conversation", "ann", "--data", acptest.Script("learn +iris", `call shop__order {"what":"paper"}`, "resumed", "recall", "read notes", "tell")}
	node.must(nil, order...)
	var list struct{ Jobs []apiJob }
	fleettest.Eventually(t, time.Minute, "the job", func() bool { node.must(&list, "job", "ls", "-o", "json"); return len(list.Jobs) > 0 })
	node.must(nil, "job", "approve", list.Jobs[0].ID)
	if got := node.must(nil, append(order, "--wait=4m", "--follow", "-o", "jsonl")...); !strings.Contains(got, "[tulip+iris] [rose]") || read(t, dir+"/orders") != "paper\n" {
		t.Errorf("after the approval it answers %s", got)
	}

	node.script("ann", "Done.", "learn poison", "say Done.") // the agent refuses to load that
	node.script("ann", `"[] [rose] Help.`, "recall", "read notes", "learn lily", "prompt", "tell")
	node.script("ann", `"[lily]"`, "recall", "tell")
	if node.Log.Count("msg=session_dropped") != 1 || !strings.Contains(node.must(nil, "seat", "logs", "clerk"), "you start afresh") {
		t.Error("the session was not dropped once, with a notice")
	}
}

// TestACPKeepsNoChatInItsHome: without a session, the next customer's turn must not find the last one's chat.
func TestACPKeepsNoChatInItsHome(t *testing.T) {
	t.Parallel()
	node, home := scriptedACP(t, "permit: [read]", "price: {input: 1000, output: 1000}")
	node.script("ann", `"[tulip] yes no"`, "learn tulip", "recall", `ask {"toolCallId":"1","kind":"read"}`, `ask {"toolCallId":"2","kind":"edit"}`, "tell")
	if _, err := os.Stat(home + "/.gemini"); err == nil {
		t.Error("the chat is in its home")
	}
	node.must(nil, "send", "clerk", "--id", "m2", "--wait=4m", "--data", acptest.Script(append([]string{
		`update {"sessionUpdate":"tool_call","toolCallId":"1","title":"notes","kind":"read","status":"completed","rawOutput":"a rose"}`,
	}, spent("0")...)...))
	fleettest.Eventually(t, time.Minute, "its use of a tool is a step", func() bool {
		steps, _, _ := node.tenure("turn", "show", "clerk", "m2")
		return regexp.MustCompile(`own_tool +read(?s:.*)a rose`).MatchString(steps)
	})
	fleettest.Eventually(t, time.Minute, "the role's price applies", func() bool { return node.usage("clerk").USD == 0.1 })
}

// TestACPStopsAtACap: once another turn has used up the budget, the agent is denied its tools and the seat's.
func TestACPStopsAtACap(t *testing.T) {
	t.Parallel()
	node, dir := scriptedACP(t, "permit: [execute]", "concurrency: 2, servers: [shop], budget: {tokens: {month: 100000}}")
	node.script("first", "Done.", spent("0")...) // now the seat knows what a turn costs, and runs two
	if err := syscall.Mkfifo(dir+"/gate", 0o600); err != nil {
		t.Fatal(err)
	}
	node.must(nil, "send", "clerk", "--conversation", "ann", "--data", acptest.Script(
		"write "+dir+"/began x", "read "+dir+"/gate", `ask {"toolCallId":"1","kind":"execute"}`, `call shop__order {"what":"paper"}`, "tell"))
	fleettest.Eventually(t, time.Minute, "the turn runs", func() bool { _, err := os.Stat(dir + "/began"); return err == nil })
	node.script("bob", "Done.", "say Done.", `end {"stopReason":"end_turn","usage":{"inputTokens":200000,"outputTokens":1,"totalTokens":200001}}`)
	writeFile(t, dir+"/gate", "")
	node.await(time.Minute, "turn_waits")
	if logs := node.must(nil, "seat", "logs", "clerk"); !strings.Contains(logs, "[] no shop__order refused: the budget") {
		t.Errorf("it wrote\n%s", logs)
	}
}
