package archivetrial_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/check/launcher"
	"github.com/seat-tenure/tenure/internal/check/poll"
)

var (
	program   = flag.String("tenure", "", "absolute path of the program")
	callCount = flag.Int("calls", 1000, "how many approved calls the shop is to see")
)

const (
	limit = 3 * time.Minute // of each wait
	pause = 250 * time.Millisecond
)

// A site is the folder in which the trial's commands run.
type site struct {
	t     *testing.T
	dir   string
	began time.Time
}

func newSite(t *testing.T) site {
	t.Helper()
	if *program == "" {
		t.Skip("this takes minutes: run `make trial-archive` or `make interop ONLY=archive`")
	}
	return site{t: t, dir: t.TempDir(), began: time.Now()}
}

func (s site) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s site) path(name string) string { return filepath.Join(s.dir, name) }

func (s site) write(name, text string) {
	s.t.Helper()
	s.check(os.WriteFile(s.path(name), []byte(text), 0o600))
}

func (s site) until(what string, check func() error) {
	s.t.Helper()
	poll.UntilNil(s.t, limit, pause, what, check)
	s.t.Logf("%5.1f s: %s", time.Since(s.began).Seconds(), what)
}

// command gets none of the caller's settings, proxies or credentials.
func (s site) command(name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), name, args...)
	cmd.Dir = s.dir
	cmd.Env = []string{"HOME=" + s.dir, "TMPDIR=" + s.dir, "TENURE_TOKEN_FILE=admin.token"}
	return cmd
}

func (s site) try(args ...string) (string, error) {
	return launcher.Output(s.command(*program, args...))
}

// tenure runs a command that must succeed.
func (s site) tenure(args ...string) string {
	s.t.Helper()
	out, err := s.try(args...)
	if err != nil {
		s.t.Fatalf("%v\n%s", err, out)
	}
	return out
}

// read runs a command and decodes its JSON, also if it fails.
func (s site) read(answer any, args ...string) error {
	out, err := s.try(append(args, "-o", "json")...)
	return errors.Join(err, json.Unmarshal([]byte(out), answer))
}

// A fleet is three servers, each of which can run seats, write the archive and take backups.
type fleet struct {
	site
	stores   stores
	identity *age.X25519Identity
	nodes    []*node
}

// A node's process belongs to the test's goroutine. Its other fields never change.
type node struct {
	*launcher.Process
	id, api string
	clients map[string]*client.Client // by the token's name
}

func tokenOf(name string) string { return "the-trials-token-of-" + name }

// startFleet writes the files that an operator would, and returns when all nodes are ready.
func startFleet(s site, stores stores, company string) *fleet {
	identity, err := age.GenerateX25519Identity() //nolint:staticcheck // Debian's age-keygen makes X25519 keys
	s.check(err)
	f := &fleet{site: s, stores: stores, identity: identity}
	f.write("backup.key", identity.String())
	f.write("company.yaml", company)
	f.write("admin.token", tokenOf("admin"))
	f.write("tokens", fmt.Sprintf("admin:%s admin\nada:%s operate\nbob:%s operate\n", tokenOf("admin"), tokenOf("ada"), tokenOf("bob")))
	f.tenure("archive", "keygen", "--file", "archive.key")

	routes, err := launcher.FreeAddrs(f.t.Context(), 3)
	f.check(err)
	for i, route := range routes {
		stream := fmt.Sprintf(`{replicas: 3, cluster: {name: trial, listen: %q, routes: ["nats-route://%s"]}}`, route, strings.Join(routes, `", "nats-route://`))
		n := f.newNode(fmt.Sprint("node-", i+1), stream)
		f.nodes = append(f.nodes, n)
		f.start(n)
	}
	f.awaitReady(f.nodes...)

	return f
}

const nodeFile = `node: {id: %[1]s}
data_dir: data/%[1]s
api: {listen: %q, tokens: tokens}
stream: %s
coordination: {type: embedded-kv, lease_ttl_seconds: 15}
logging: {level: warn}
archive: {store: %q, key_file: archive.key, tick: 1s}
backup: {store: %q, recipients: [%s], tick: 45s}
`

func (f *fleet) newNode(id, stream string) *node {
	addrs, err := launcher.FreeAddrs(f.t.Context(), 1)
	f.check(err)
	n := &node{id: id, api: addrs[0], clients: map[string]*client.Client{}}
	f.write(id+".yaml", fmt.Sprintf(nodeFile, id, n.api, stream, f.stores.archive, f.stores.backups, f.identity.Recipient()))

	for _, name := range []string{"admin", "ada", "bob"} {
		cl, err := client.New(n.api, 8*time.Second)
		f.check(err)
		f.t.Cleanup(cl.Close)
		cl.Token = tokenOf(name)
		n.clients[name] = cl
	}

	return n
}

func (f *fleet) start(n *node) {
	args := append([]string{"run", "--config", n.id + ".yaml", "--company", "company.yaml", "--seat-sweep-interval", "1s"}, f.stores.flags()...)
	n.Process = launcher.Run(f.t, f.command(*program, args...), 25)
}

// awaitReady restarts a node that has ended because it stalled, as its supervisor would.
func (f *fleet) awaitReady(nodes ...*node) {
	const stalled = 75
	f.until("all nodes are ready", func() error {
		for _, n := range nodes {
			if n.Ended() && n.ExitCode() == stalled {
				f.start(n)
			}
			if n.Ended() {
				f.t.Fatalf("%s has ended: %v", n.id, n.Err())
			}
			if !n.clients["admin"].Ready(f.t.Context()) {
				return fmt.Errorf("%s is not ready", n.id)
			}
		}
		return nil
	})
}

// holder returns a node that holds a seat.
func (f *fleet) holder() (found *node) {
	f.until("a seat is held", func() error {
		for _, found = range f.nodes {
			var health struct{ Seats []string }
			_, body, err := found.clients["admin"].Get(f.t.Context(), "/health")
			if err == nil && json.Unmarshal(body, &health) == nil && len(health.Seats) > 0 {
				return nil
			}
		}
		return errors.New("none is")
	})
	return found
}

// archiver waits until the last pass of the duty has that result, and returns its holder. A pass that failed for
// an election does not count.
func (f *fleet) archiver(result string) (found *node) {
	type duty struct{ Name, Holder, Result, Why string }
	f.until("the archiver's pass is "+result, func() error {
		got, err := client.Ask[struct{ Duties []duty }](f.t.Context(), f.nodes[0].clients["admin"], `{ duties { name holder result why } }`, nil)
		for _, found = range f.nodes {
			if slices.ContainsFunc(got.Duties, func(d duty) bool {
				return d.Name == "archive" && d.Holder == found.id && d.Result == result && !strings.Contains(d.Why, "broker")
			}) {
				return nil
			}
		}
		return errors.Join(err, fmt.Errorf("the duties are %v", got.Duties))
	})

	return found
}

// lose kills all nodes and deletes their disks.
func (f *fleet) lose() {
	for _, n := range f.nodes {
		n.Kill()
	}
	f.check(os.RemoveAll(f.path("data")))
}
