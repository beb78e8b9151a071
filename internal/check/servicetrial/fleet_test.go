package servicetrial_test

import (
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/check/launcher"
	"github.com/seat-tenure/tenure/internal/check/poll"
)

var (
	program  = flag.String("tenure", "", "absolute path of the program")
	examples = flag.String("examples", "", "absolute path of a copy of examples/frameworks, with its packages in .venv")
)

const (
	limit = 90 * time.Second // of each wait; shorter than the timeouts of the turn and the shop, so that those end none
	pause = 250 * time.Millisecond

	adaToken   = "the-trials-token-of-ada"
	agentToken = "the-trials-token-of-the-agent"
)

// A site is the folder in which the trial's commands run.
type site struct {
	t     *testing.T
	dir   string
	began time.Time
}

func (s site) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s site) write(name, text string) {
	s.t.Helper()
	path := filepath.Join(s.dir, name)
	s.check(os.MkdirAll(filepath.Dir(path), 0o700))
	s.check(os.WriteFile(path, []byte(text), 0o600))
}

func (s site) until(what string, check func() error) {
	s.t.Helper()
	poll.UntilNil(s.t, limit, pause, what, check)
	s.t.Logf("%5.1f s: %s", time.Since(s.began).Seconds(), what)
}

func (s site) freeAddrs(n int) []string {
	addrs, err := launcher.FreeAddrs(s.t.Context(), n)
	s.check(err)
	return addrs
}

// command gets none of the caller's settings, proxies or credentials.
func (s site) command(name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), name, args...)
	cmd.Dir = s.dir
	cmd.Env = []string{"HOME=" + s.dir, "TMPDIR=" + s.dir}
	return cmd
}

// A fleet is three nodes, each with a replica of the event log.
type fleet struct {
	site
	nodes []*node
}

type node struct {
	*launcher.Process
	id  string
	api *client.Client
}

const nodeFile = `node: {id: %[1]s}
data_dir: data/%[1]s
api: {listen: %q, tokens: tokens}
stream: {replicas: 3, cluster: {name: trial, listen: %q, routes: ["nats-route://%s"]}}
coordination: {type: embedded-kv, lease_ttl_seconds: 15}
secrets: {dir: secrets}
logging: {level: warn}
`

// startFleet writes the files that an operator would, and returns when all nodes are ready.
func startFleet(s site, company string) *fleet {
	s.write("company.yaml", company)
	s.write("ada.token", adaToken)
	s.write("tokens", "ada:"+adaToken+" admin\n")
	s.write("secrets/agent-token", agentToken)
	s.write("secrets/callback", "whsec_"+base64.StdEncoding.EncodeToString([]byte("the trial's key for its callbacks")))

	f := &fleet{site: s}
	routes := s.freeAddrs(3)
	for i, addr := range s.freeAddrs(3) {
		api, err := client.New(addr, 8*time.Second)
		s.check(err)
		s.t.Cleanup(api.Close)
		api.Token = adaToken

		n := &node{id: fmt.Sprint("node-", i+1), api: api}
		s.write(n.id+".yaml", fmt.Sprintf(nodeFile, n.id, addr, routes[i], strings.Join(routes, `", "nats-route://`)))
		f.nodes = append(f.nodes, n)
		f.start(n)
	}
	f.awaitReady()

	return f
}

func (f *fleet) start(n *node) {
	cmd := f.command(*program, "run", "--config", n.id+".yaml", "--company", "company.yaml", "--seat-sweep-interval", "1s")
	n.Process = launcher.Run(f.t, cmd, 25)
}

// awaitReady restarts a node that has ended because it stalled, as its supervisor would.
func (f *fleet) awaitReady() {
	const stalled = 75
	f.until("all nodes are ready", func() error {
		for _, n := range f.nodes {
			if n.Ended() && n.ExitCode() == stalled {
				f.t.Logf("%s has ended because it stalled", n.id)
				f.start(n)
			}
			if n.Ended() {
				f.t.Fatalf("%s has ended: %v", n.id, n.Err())
			}
			if !n.api.Ready(f.t.Context()) {
				return fmt.Errorf("%s is not ready", n.id)
			}
		}

		return nil
	})
}

// holder returns the node that holds the seat, and one that does not.
func (f *fleet) holder() (holder, other *node) {
	var i int
	poll.Until(f.t, limit, pause, "the seat is held", func() bool {
		i = slices.IndexFunc(f.nodes, f.holdsSeat)
		return i >= 0
	})
	return f.nodes[i], f.nodes[(i+1)%len(f.nodes)]
}

func (f *fleet) holdsSeat(n *node) bool {
	var health struct{ Seats []string }
	_, body, err := n.api.Get(f.t.Context(), "/health")
	return err == nil && json.Unmarshal(body, &health) == nil && len(health.Seats) > 0
}

// audit fails the test if `tenure audit` finds a violation.
func (f *fleet) audit() {
	cmd := f.command(*program, "--addr", f.nodes[0].api.Addr(), "audit")
	cmd.Env = append(cmd.Env, "TENURE_TOKEN_FILE=ada.token")
	report, err := launcher.Output(cmd)
	f.t.Log(report)
	f.check(err)
}
