package realmodel_test

import (
	"encoding/json"
	"errors"
	"fmt"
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

const maxRounds = 24 // as in a turn

const ownersAnswer = "Follow the shop's rules."

// supportPrompt is that of examples/shop.
func supportPrompt(t *testing.T) string {
	const path = "../../../examples/shop/company.yaml"
	c, err := company.Parse(path, read(t, path))
	if err != nil {
		t.Fatal(err)
	}
	role, _ := c.Role("support")
	return role.Runner.Model.Prompt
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
	log     *launcher.Log
}

// startNode starts a node whose support asks the model in this protocol. more are further keys of that role.
func startNode(t *testing.T, m model, api, prompt string, s *shop, more object) *node {
	url, options := m.url+"/v1", object{"temperature": 0, "max_tokens": *maxTokens}
	switch api {
	case "anthropic":
		url = m.url
	case "openai-responses":
		options = object{"temperature": 0, "max_output_tokens": *maxTokens}
	}
	support := object{
		"handle": "support", "servers": []string{"shop"}, "memory": object{"scope": "conversation"}, "supervisor": "ada", "approve": []string{"shop__refund"},
		"runner": object{"timeout": patience.String(), "model": object{"provider": "real", "name": m.name, "options": options, "prompt": prompt}},
	}
	for key, value := range more {
		support[key] = value
	}
	file, _ := json.Marshal(object{
		"company": object{"name": "Shop"}, "providers": object{"real": object{"api": api, "url": url}},
		"servers": object{"shop": object{"url": s.serve(t), "reads": []string{"get_order"}}},
		"roles":   []object{{"handle": "ada", "title": "Owner", "kind": "human"}, support},
	})
	n := &node{t: t, address: natstest.FreePorts(t, 1)[0]}
	cmd := exec.Command(*tenure, "run", "--company", "company.json", "--api-listen", n.address)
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

// write sends a customer's mail, and returns the reply. Meanwhile the owner approves and answers whatever she is asked.
// The first attempt that fails ends the conversation, since the bare loop has no second either.
func (n *node) write(id, text string) (reply string, ok bool) {
	data, _ := json.Marshal(object{"text": text})
	for began, jobs := time.Now(), 0; time.Since(began) < patience; {
		var sent struct {
			Completion struct{ Reply struct{ Text string } }
		}
		code := n.run(&sent, "send", "support", "--id", id, "--data", string(data), "--conversation", "customer", "--wait=5s", "--follow")
		if why := notPlayed.FindString(n.log.Text()); why != "" {
			n.t.Fatalf("this is no fault of the model: %s", why)
		}
		if why := attemptFailed.FindString(n.log.Text()); why != "" || code == 1 {
			n.t.Logf("no reply: %.500s", why)
			return "", false
		}
		if code == 0 {
			return sent.Completion.Reply.Text, true
		}
		var open struct{ Jobs []struct{ ID, Kind string } }
		n.run(&open, "job", "ls", "--state", "waiting")
		if jobs += len(open.Jobs); jobs > maxRounds {
			n.t.Log("no reply: it keeps asking the owner")
			return "", false
		}
		for _, job := range open.Jobs {
			if job.Kind == "APPROVAL" {
				n.run(nil, "job", "approve", job.ID)
			} else {
				n.run(nil, "job", "answer", job.ID, ownersAnswer)
			}
		}
	}
	n.t.Fatalf("no reply after %v:\n%s", patience, n.log.Text())
	return "", false
}

// playTenure plays a conversation on a node of its own.
func playTenure(t *testing.T, m model, s *shop, c conversation) (replies []string) {
	n := startNode(t, m, "openai-chat", supportPrompt(t), s, nil)
	for i, text := range c.Mail {
		reply, ok := n.write(fmt.Sprint("mail-", i), text)
		if !ok {
			break
		}
		replies = append(replies, reply)
	}
	return replies
}
