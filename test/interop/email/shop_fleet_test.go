package email_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const (
	examples      = "../../../examples"
	operatorToken = "the-token-of-the-operator"
	ownerToken    = "the-token-of-ada-the-owner"
)

// shopFleet runs examples/shop on the three nodes of examples/fleet. Only addresses, tokens and the time zone differ.
type shopFleet struct {
	*site
	*world
	nodes [3]shopNode
}

type shopNode struct {
	*launcher.Process
	name, api, hooks string
	up               bool
}

func newShopFleet(s *site, w *world) *shopFleet {
	f := &shopFleet{site: s, world: w}
	coding, err := filepath.Abs(examples + "/coding")
	s.must(err)
	w.t.Setenv("PATH", os.Getenv("PATH")+":"+coding)
	w.t.Setenv("XDG_STATE_HOME", s.dir+"/.local/state") // where the replay leaves its token
	s.write("company.yaml", strings.NewReplacer("https://tenure.shop.example", w.url, "https://shop.example", w.url,
		"imap.shop.example", s.imap, "smtp.shop.example", s.smtp,
		"allowance: {jobs: 5}", "allowance: {jobs: 5, budget: 80%}", // all visitors come from one address here
		"Europe/Berlin", zoneAtNoon()).Replace(f.read(examples+"/shop/company.yaml")))
	s.write("tokens", "operator:"+operatorToken+" admin\nada:"+ownerToken+" operate\n")
	s.write("operator.token", operatorToken)
	s.write("ada.token", ownerToken)
	s.must(os.Mkdir(filepath.Join(s.dir, "secrets"), 0o700))
	for name, value := range map[string]string{
		"support-mailbox": password, "shop-token": shopToken, "support-bot": "U0SUPPORT", "reporter-bot": "U0REPORTER",
		"repository-url": w.url + "/unused",
	} {
		s.write("secrets/"+name, value)
	}
	for _, name := range []string{"support-signing", "reporter-signing", "github-hook", "anthropic-key", "shop-sign-in"} {
		s.write("secrets/"+name, "a secret that nothing in this test uses")
	}
	free := map[string]string{}
	for i := range f.nodes {
		name := fmt.Sprint("node-", i+1)
		s.write(name+".yaml", regexp.MustCompile(`127\.0\.0\.1:\d+`).ReplaceAllStringFunc(f.read(examples+"/fleet/"+name+".yaml"), func(addr string) string {
			if free[addr] == "" {
				free[addr] = natstest.FreePorts(s.tb, 1)[0]
			}
			return free[addr]
		}))
		f.nodes[i] = shopNode{name: name, api: "http://" + free[fmt.Sprint("127.0.0.1:843", i+1)], hooks: natstest.FreePorts(s.tb, 1)[0]}
	}
	f.start(0, 1, 2)
	// A seat that is still to move would wait for its turns, and those for the test.
	f.until("the seats are spread, for which dev needs bwrap", func() bool {
		support, dev, reporter := f.holder("support"), f.holder("dev"), f.holder("reporter")
		return min(support, dev, reporter) >= 0 && dev != reporter && support != dev && support != reporter
	})
	return f
}

// zoneAtNoon returns a time zone in which it is about noon, so that the day of a total does not end during the test.
func zoneAtNoon() string { return fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-12) }

func (f *shopFleet) read(path string) string {
	text, err := os.ReadFile(path)
	f.must(err)
	return string(text)
}

// until waits for longer than a lease and an e-mail's retry take together.
func (f *shopFleet) until(what string, ok func() bool) {
	f.t.Helper()
	const pause = 200 * time.Millisecond // looking must leave the nodes the processors
	took := poll.Until(f.t, fleettest.Patiently(time.Minute), pause, what, func() bool {
		if f.t.Failed() {
			f.t.FailNow()
		}
		return ok()
	})
	f.t.Logf("%s: %.1f s", what, took.Seconds())
}

func (f *shopFleet) start(nodes ...int) {
	for _, i := range nodes {
		n := &f.nodes[i]
		n.Process = f.run(os.Getenv("TENURE_PROGRAM"), "run", "--config", n.name+".yaml", "--company", "company.yaml",
			"--secrets-dir", "secrets", "--api-tokens", "tokens", "--hooks-listen", n.hooks, "--seat-sweep-interval", "1s",
			"--slack-url", f.url+"/slack/", "--chat-url", f.url+"/v1/chat/completions", "--chat-model", "scripted")
	}
	for _, i := range nodes {
		f.until(f.nodes[i].name+" is ready", func() bool { return fleettest.Client(f.t, f.nodes[i].api).Ready(f.t.Context()) })
		f.nodes[i].up = true
	}
	f.balance()
}

func (f *shopFleet) kill(i int) {
	f.nodes[i].KillGroup()
	f.nodes[i].up = false
	f.balance()
}

func (f *shopFleet) balance() {
	var up []string
	for _, n := range f.nodes {
		if n.up {
			up = append(up, n.hooks)
		}
	}
	f.backends.Store(&up)
}

// anyAPI returns the address of a node that is up.
func (f *shopFleet) anyAPI() string {
	return f.nodes[slices.IndexFunc(f.nodes[:], func(n shopNode) bool { return n.up })].api
}

// holder returns the node that holds a seat, or -1.
func (f *shopFleet) holder(seat string) int {
	return slices.IndexFunc(f.nodes[:], func(n shopNode) bool {
		var health struct{ Seats []string }
		_, body, _ := f.client(n.api).Get(f.t.Context(), "/health")
		return json.Unmarshal(body, &health) == nil && slices.Contains(health.Seats, seat)
	})
}

func (f *shopFleet) awaitHolder(seat string) (node int) {
	f.t.Helper()
	f.until(seat+" is held", func() bool { node = f.holder(seat); return node >= 0 })
	return node
}

// client returns the operator's client of a node, or of the replay, which has a token of its own.
func (f *shopFleet) client(api string) *client.Client {
	cl := fleettest.Client(f.t, api)
	if slices.ContainsFunc(f.nodes[:], func(n shopNode) bool { return n.api == api }) {
		cl.Token = operatorToken
	}
	return cl
}

// try runs the operator's command against the node at api.
func (f *shopFleet) try(api string, args ...string) (string, error) {
	cmd := exec.CommandContext(f.t.Context(), os.Getenv("TENURE_PROGRAM"), append([]string{"--addr", api, "--timeout", "2m"}, args...)...)
	cmd.Dir, cmd.Env = f.dir, []string{"HOME=" + f.dir, "TENURE_TOKEN_FILE=operator.token"}
	return launcher.Output(cmd)
}

// tenure runs a command that must succeed.
func (f *shopFleet) tenure(api string, args ...string) string {
	f.t.Helper()
	out, err := f.try(api, args...)
	if err != nil {
		f.t.Fatalf("%v\n%s", err, out)
	}
	return out
}

// asOwner repeats a command with ada's token until it succeeds, which it may not while the servers elect leaders.
func (d *day) asOwner(args ...string) {
	d.t.Helper()
	d.settles("ada runs "+args[0]+" "+args[1], func() string {
		if _, err := d.try(d.anyAPI(), append(args, "--token-file", "ada.token")...); err != nil {
			return err.Error()
		}
		return ""
	})
}
