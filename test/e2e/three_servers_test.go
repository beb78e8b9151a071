package e2e_test

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/cmd/node/setup"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const threeServersPage = "../../docs/howto/three-servers.md"

// serversRun follows a page that starts nodes in directories of their own.
type serversRun struct {
	*docsRun
	exports string
	nodes   map[string]*running // by directory
}

func (r *serversRun) sh(script string) string {
	r.t.Helper()
	for _, n := range r.nodes {
		n.await(docsLimit, "msg=node_started")
	}
	return r.bash(0, r.exports+script)
}

func (r *serversRun) follow(b docsBlock) {
	r.t.Helper()
	for line := range strings.Lines(b.text) {
		switch words := strings.Fields(line); {
		case words[0] == "export":
			r.exports += line
		case words[0] == "cd": // cd DIR && tenure ARGS
			env := []string{"TENURE_COORDINATION__LEASE_TTL_SECONDS=15"}
			r.nodes[words[1]] = launchIn(r.t, filepath.Join(r.dir, words[1]), env, words[4:]...)
		case b.output == "":
			r.sh(line)
		default:
			r.until(line, b.output)
		}
	}
}

// until repeats a command, as a reader would, until it prints what is shown.
func (r *serversRun) until(command, shown string) {
	r.t.Helper()
	poll.UntilNil(r.t, fleettest.Patiently(30*time.Second), 500*time.Millisecond, command+" prints what the page shows", func() error {
		if got := r.sh(strings.TrimSpace(command) + " || true"); !prints(shown, got) {
			return fmt.Errorf("got\n%s\nwant\n%s", got, shown)
		}
		return nil
	})
}

// TestThreeServers follows the how-to on loopback addresses: the files of init run unedited over TLS, and a server
// is replaced. Then another is lost, and mail still flows.
func TestThreeServers(t *testing.T) {
	t.Parallel()
	pid := os.Getpid()
	subnet := strings.TrimSuffix(netip.AddrFrom4([4]byte{127, byte(pid>>8) | 128, byte(pid), 0}).String(), "0")
	blocks, _ := docsBlocks(strings.ReplaceAll(read(t, threeServersPage), "10.0.0.", subnet))
	r := &serversRun{docsRun: newDocsRun(t), nodes: map[string]*running{}}
	refused := func(id, code string) { r.until("tenure server remove --reason test "+id, "…("+code+")") }
	for _, b := range blocks {
		if b.text == "tenure fleet\n" {
			refused("c", "SERVER_ONLINE")
			r.nodes["fleet/c"].Kill()
			refused("c", "TOO_FEW_SERVERS")
		}
		if b.language == "sh" {
			r.follow(b)
		}
	}
	refused("c", "UNKNOWN_SERVER")
	wantSecretRequired(t, filepath.Join(r.dir, "fleet/a"))
	r.nodes["fleet/b"].Kill()
	for _, seat := range strings.Fields("lead writer reviewer support ops research") {
		r.until("tenure send "+seat+" --id after --wait=1m &>/dev/null && echo answered", "answered")
	}
	r.sh("tenure audit")
	r.nodes["fleet/d"].Kill()
	refused("b", "NO_QUORUM")
}

// wantSecretRequired checks that the client port of the node in dir admits the cluster's secret, and nobody without it.
func wantSecretRequired(t *testing.T, dir string) {
	t.Helper()
	cfg, _, err := nodeconfig.Load(filepath.Join(dir, "node.yaml"), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	user, secret := cfg.Stream.Cluster.Secret()
	for login, want := range map[string]error{"": nats.ErrAuthorization, user + ":" + secret + "@": nil} {
		fleettest.Eventually(t, time.Minute, fmt.Sprint("connecting gives ", want), func() bool {
			nc, err := nats.Connect("tls://"+login+cfg.Stream.Listen, nats.RootCAs(filepath.Join(dir, "ca.pem")))
			nc.Close()
			return errors.Is(err, want)
		})
	}
}

// TestInitSingleNode: the files for one node run unedited, and its token works.
func TestInitSingleNode(t *testing.T) {
	t.Parallel()
	var made setup.Result
	(&running{t: t}).must(&made, "init", t.TempDir(), "-o", "json")
	if len(made.Nodes) != 1 || made.Nodes[0].API != "http://127.0.0.1:8420" || made.CAFile != nil {
		t.Fatalf("got %+v", made)
	}
	n := launchIn(t, filepath.Dir(made.Nodes[0].Config), nil, "run", "--config", "node.yaml", "--company", "company.yaml", "--api-listen", "127.0.0.1:0")
	n.awaitAPI(startLimit)
	n.must(nil, "--token-file", made.TokenFile, "send", "writer", "--wait")
	got := n.must(nil, "--token-file", made.TokenFile, "server", "ls", "-o", "jsonl")
	if want := `{"id":"node-0","online":true,"current":true}` + "\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
