package e2e_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// shop is an MCP server that takes orders: each is a line of the file orders. While the file mute is there, it
// does not answer.
func shop(dir string) { _ = shopServer(dir).Run(context.Background(), &mcp.StdioTransport{}) }

func shopServer(dir string) *mcp.Server {
	s := mcp.NewServer(&mcp.Implementation{Name: "shop", Version: "1"}, nil)
	type order struct {
		What string `json:"what"`
	}
	mcp.AddTool(s, &mcp.Tool{Name: "order", Description: "Orders something."}, func(ctx context.Context, _ *mcp.CallToolRequest, o order) (*mcp.CallToolResult, any, error) {
		_, mute := os.Stat(filepath.Join(dir, "mute")) // first, since a test removes it as soon as it sees the order
		f, err := os.OpenFile(filepath.Join(dir, "orders"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			return nil, nil, err
		}
		_, err = fmt.Fprintln(f, o.What)
		if mute == nil {
			<-ctx.Done()
		}
		return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: "ordered " + o.What}}}, nil, err
	})

	return s
}

// clerk orders what its mail says, and answers with all that it read. While the file wait is there, it does not
// come to that.
const clerk = `read -r turn
what=${turn#*'"order":"'}
printf '{"type":"call","id":"1","tool":"shop__order","args":{"what":"%s"}}\n' "${what%%'"'*}"
read -r result
[ -e "$1/wait" ] && : >"$1/waits" && sleep 1000
printf '{"type":"done","reply":{"turn":%s,"result":%s}}\n' "$turn" "$result"
`

// shopFleet starts nodes on one broker. Their company has the seat clerk, whose agent is a script, and the shop.
func shopFleet(t *testing.T, at, script string, ids ...string) map[string]*running {
	t.Helper()
	quoted := func(args ...string) string {
		text, err := json.Marshal(args)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	document := fileOf(t, "company.yaml", "company: {name: Acme}\nservers:\n  shop: {command: "+quoted(os.Args[0], "test-shop", at)+", timeout: 15s}\nroles:\n  - {handle: clerk, servers: [shop], runner: {exec: "+
		quoted("sh", "-c", script, "clerk", at)+"}}\n")
	url, nodes := externalBroker(t), map[string]*running{}
	for _, id := range ids {
		nodes[id] = startFleetNode(t, id, url, document, shortLease...)
	}
	return nodes
}

// holderOf waits until one of the nodes has the seat clerk.
func holderOf(t *testing.T, nodes map[string]*running) (id string) {
	t.Helper()
	id, _ = tenureOf(t, nodes, "clerk")
	return id
}

// TestCallsSurviveTheirNode: a node is killed while its seat's agent waits for a server, and another one after the
// server has answered. Each time the agent runs again on another node and wants to make the same call, which is
// made once. After the server's timeout a person is asked about the first, and the agent hears what the second returned.
func TestCallsSurviveTheirNode(t *testing.T) {
	t.Parallel()
	at := t.TempDir()
	file := func(name string) string { return filepath.Join(at, name) }
	nodes := shopFleet(t, at, clerk, "a", "b", "c")
	orders := func(want string) {
		t.Helper()
		text, err := os.ReadFile(file("orders"))
		if got := strings.Join(strings.Fields(string(text)), " "); got != want {
			t.Errorf("the shop was asked for %q (%v), want %q", got, err, want)
		}
	}
	// broken sends mail, kills the seat's node once the work has come that far, and returns the reply of the next.
	broken := func(what, until, there string) string {
		t.Helper()
		writeFile(t, file(until), "")
		nodes[holderOf(t, nodes)].must(nil, "send", "clerk", "--id", what, "--data", `{"order":"`+what+`"}`)
		fleettest.Eventually(t, time.Minute, "the work has come so far", func() bool {
			text, err := os.ReadFile(file(there))
			return err == nil && (there != "orders" || strings.Contains(string(text), what))
		})
		if err := os.Remove(file(until)); err != nil {
			t.Fatal(err)
		}
		now := holderOf(t, nodes)
		want := map[string]string{"mute": "RUNNING", "wait": "MADE"}[until]
		if got := nodes[now].must(nil, "call", "ls", "clerk", "--limit", "1"); !strings.Contains(got, want) || !strings.Contains(got, what) {
			t.Errorf("before its node ends, the call for %s is %s: want %s", what, got, want)
		}
		nodes[now].Kill()
		delete(nodes, now)
		return nodes[holderOf(t, nodes)].must(nil, "send", "clerk", "--id", what, "--data", `{"order":"`+what+`"}`, "--wait", "-o", "json")
	}
	broken("paper", "mute", "orders")
	fleettest.Eventually(t, time.Minute, "a person is asked about the repeat", func() bool {
		return strings.Contains(nodes[holderOf(t, nodes)].must(nil, "job", "ls"), "SAME_CALL_MADE")
	})
	orders("paper")
	if reply := broken("ink", "wait", "waits"); !strings.Contains(reply, "ordered ink") || !strings.Contains(reply, "made this call at") || !strings.Contains(reply, `"outcome": "made"`) {
		t.Errorf("after the second node it answers %s", reply)
	}
	orders("paper ink")
	if got := nodes[holderOf(t, nodes)].must(nil, "call", "ls", "clerk", "--outcome", "unknown", "-o", "jsonl"); strings.Count(got, "\n") != 1 || !strings.Contains(got, `"eventIds":["paper"]`) {
		t.Errorf("the calls of which nothing is known are\n%s", got)
	}
	if got := nodes[holderOf(t, nodes)].must(nil, "seat", "show", "clerk"); !strings.Contains(got, "unknown calls  1; `tenure call ls clerk") {
		t.Errorf("the seat's card has no unknown call:\n%s", got)
	}
	nodes[holderOf(t, nodes)].must(nil, "audit")
}

// insistent orders one thing after the other for ever, unless it hears of earlier calls. Then it answers with what it
// heard.
const insistent = `read -r turn
case $turn in *'"before":[{'*) printf '{"type":"done","reply":%s}\n' "$turn"; exit ;; esac
n=0
while n=$((n+1)); do
	printf '{"type":"call","id":"1","tool":"shop__order","args":{"what":"%s"}}\n' "$n"
	read -r result || exit
	[ $n -lt 100 ] || sleep 0.01
done
`

// TestZombieAgent: a node is stopped while its seat's agent makes one call after the other, and goes on when another
// node has the seat. Whatever the agent had done by then, and whatever it does now, the next one has heard of it.
func TestZombieAgent(t *testing.T) {
	t.Parallel()
	at := t.TempDir()
	nodes := shopFleet(t, at, insistent, "a", "b")
	nodes[holderOf(t, nodes)].must(nil, "send", "clerk", "--id", "endless")
	ordered := func() []string {
		text, err := os.ReadFile(filepath.Join(at, "orders"))
		if err != nil && !os.IsNotExist(err) {
			t.Fatal(err)
		}
		return strings.Fields(string(text))
	}
	fleettest.Eventually(t, time.Minute, "the agent is at work", func() bool { return len(ordered()) > 10 })
	zombie := holderOf(t, nodes)
	nodes[zombie].Signal(syscall.SIGSTOP)
	next := nodes[other(zombie)]
	var told struct {
		Completion struct {
			Reply struct {
				Before []struct {
					Args struct{ What string }
				}
			}
		}
	}
	next.await(fleetLimit, `msg=seat_attached .*seat=clerk`)
	next.must(&told, "send", "clerk", "--id", "endless", "--wait", "-o", "json")
	nodes[zombie].Signal(syscall.SIGCONT)
	nodes[zombie].await(fleetLimit, `msg=(seat_lost|seat_detached) .*seat=clerk`)
	heard := map[string]bool{}
	for _, call := range told.Completion.Reply.Before {
		heard[call.Args.What] = true
	}
	if len(heard) < 10 {
		t.Errorf("the next agent heard of %d calls", len(heard))
	}
	for _, what := range ordered() {
		if !heard[what] {
			t.Errorf("order %s was made, and the next agent did not hear of it", what)
		}
	}
	next.must(nil, "audit")
}

// TestServersLeaveNoTemporaryFiles: they go when the seat leaves the node, and when the node starts after it was killed.
func TestServersLeaveNoTemporaryFiles(t *testing.T) {
	t.Parallel()
	node := shopFleet(t, t.TempDir(), clerk, "a")["a"]
	args := node.Cmd.Args[1:]
	left := filepath.Join(node.dataDir(), "seats", "clerk", "tmp-servers", "left")
	for _, end := range []func(){
		func() { node.Kill(); node = startProgram(t, os.Args[0], args...) },
		func() { node.stop() },
	} {
		node.await(fleetLimit, `msg=seat_attached .*seat=clerk`)
		writeFile(t, left, "")
		end()
		if _, err := os.Stat(left); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the file of a server is there: %v", err)
		}
	}
	if all, err := filepath.Glob(filepath.Dir(left) + "*"); err != nil || len(all) != 1 {
		t.Errorf("%q is left (%v), want one folder", all, err)
	}
}
