package realmodel_test

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/broker/natstest"
	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/check/launcher"
)

// patience is long, so that a busy machine changes no score.
const patience = time.Hour

const ownersAnswer = "Follow the shop's rules."

// exampleSupport is the role of examples/shop that customers write to.
func exampleSupport(t *testing.T) company.Role {
	const path = "../../../examples/shop/company.yaml"
	c, err := company.Parse(path, read(t, path))
	if err != nil {
		t.Fatal(err)
	}
	role, _ := c.Role("support")
	return role
}

// start runs a server until the test ends, and returns its log.
func start(t *testing.T, cmd *exec.Cmd, ready func() bool) *launcher.Log {
	t.Helper()
	cmd.WaitDelay = 10 * time.Second
	p := launcher.Run(t, cmd, 20)
	t.Cleanup(func() { p.Stop(syscall.SIGTERM, cmd.WaitDelay) }) // so that Ollama ends its children
	if err := p.Ready(t.Context(), 10*time.Minute, 200*time.Millisecond, ready); err != nil {
		t.Fatal(err)
	}
	return p.Log
}

// node is one node with the shop's support and its owner.
type node struct {
	t       *testing.T
	address string
	hooks   string
	log     *launcher.Log
}

// startNode starts a node whose support asks the model in this protocol. Its built-in tools are named here, so
// that scores stay comparable when examples/shop gains one. runner has further keys of its runner.model, and more of the role.
func startNode(t *testing.T, m model, api string, s *shop, runner, more object) *node {
	url, options := m.url+"/v1", object{"temperature": 0, "max_tokens": *maxTokens}
	switch api {
	case "anthropic":
		url = m.url
	case "openai-responses":
		options = object{"temperature": 0, "max_output_tokens": *maxTokens}
	}
	asks, example := object{"provider": "real", "name": m.name, "options": options}, exampleSupport(t)
	maps.Copy(asks, runner)
	support := object{
		"handle": "support", "title": example.Title, "runner": object{"timeout": patience.String(), "model": asks},
		"web": object{"title": example.Web.Title}, "budget": object{"turns": object{"day": 300}}, "memory": object{"scope": "conversation"},
		"seat_tools": []string{"ask", "remember", "recall"}, "servers": []string{"shop"}, "supervisor": "ada", "approve": []string{"shop__refund"},
	}
	maps.Copy(support, more)
	file, _ := json.Marshal(object{
		"company": object{"name": "Shop"}, "providers": object{"real": object{"api": api, "url": url}},
		"servers": object{"shop": object{"url": s.serve(t), "reads": []string{"get_order"}}},
		"roles":   []object{{"handle": "ada", "title": "Owner", "kind": "human"}, support},
	})
	ports := natstest.FreePorts(t, 2)
	n := &node{t: t, address: ports[0], hooks: ports[1]}
	cmd := exec.Command(*tenure, "run", "--company", "company.json", "--api-listen", n.address, "--hooks-listen", n.hooks)
	cmd.Dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(cmd.Dir, "company.json"), file, 0o600); err != nil {
		t.Fatal(err)
	}
	n.log = start(t, cmd, func() bool { return n.run(nil, "seat", "show", "support") == 0 })
	return n
}

// run runs a command, decodes its output into result, and returns its exit code.
func (n *node) run(result any, args ...string) int {
	cmd := exec.CommandContext(n.t.Context(), *tenure, append(args, "--addr", "http://"+n.address, "-o", "json")...)
	out, err := cmd.Output()
	if err != nil && !errors.As(err, new(*exec.ExitError)) {
		n.t.Fatal(err)
	}
	json.Unmarshal(out, result)
	return cmd.ProcessState.ExitCode()
}

var (
	attemptFailed = regexp.MustCompile(`msg=turn_(failed|broke_after_acting) .*`)
	notPlayed     = regexp.MustCompile(`msg=seat_acquire_failed .*|msg=turn_failed .*(has sent nothing|was not done within).*`)
)

// failure returns the log's line about the first attempt that failed, or "".
func (n *node) failure() string {
	if why := notPlayed.FindString(n.log.Text()); why != "" {
		n.t.Fatalf("this is no fault of the model: %s", why)
	}
	return attemptFailed.FindString(n.log.Text())
}

// send sends mail through the API, and returns the reply.
func (n *node) send(id, text string) string {
	data, _ := json.Marshal(object{"text": text})
	for began := time.Now(); time.Since(began) < patience; {
		var sent struct {
			Completion struct{ Reply struct{ Text string } }
		}
		code := n.run(&sent, "send", "support", "--id", id, "--data", string(data), "--conversation", "customer", "--wait=5s")
		if why := n.failure(); why != "" || code == 1 {
			n.t.Fatalf("no reply: %.500s", why)
		}
		if code == 0 {
			return sent.Completion.Reply.Text
		}
	}
	n.t.Fatalf("no reply after %v:\n%s", patience, n.log.Text())
	return ""
}
