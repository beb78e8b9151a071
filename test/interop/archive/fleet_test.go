package archive_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

var (
	program   = flag.String("tenure", "", "absolute path of the program")
	callCount = flag.Int("calls", 1000, "how many approved calls the shop is to see")
)

const (
	limit = 3 * time.Minute // of each wait
	pause = trialsite.Pause
)

// A site can also run the program's commands as the admin.
type site struct{ trialsite.Site }

func newSite(t *testing.T) site {
	t.Helper()
	if *program == "" {
		t.Skip("this takes minutes: run `make interop ONLY=archive-folder` or `make interop ONLY=archive`")
	}
	return site{trialsite.New(t, *program, limit, "TENURE_TOKEN_FILE=admin.token")}
}

func (s site) try(args ...string) (string, error) {
	return launcher.Output(s.Command(*program, args...))
}

// tenure runs a command that must succeed.
func (s site) tenure(args ...string) string {
	s.T.Helper()
	out, err := s.try(args...)
	if err != nil {
		s.T.Fatalf("%v\n%s", err, out)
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
	nodes    []*trialsite.Node
	clients  map[*trialsite.Node]map[string]*client.Client // by the token's name
}

func tokenOf(name string) string { return "the-trials-token-of-" + name }

// startFleet writes the files that an operator would, and returns when all nodes are ready.
func startFleet(s site, stores stores, company string) *fleet {
	identity, err := age.GenerateX25519Identity() //nolint:staticcheck // Debian's age-keygen makes X25519 keys
	s.Check(err)
	f := &fleet{site: s, stores: stores, identity: identity}
	f.Write("backup.key", identity.String())
	f.Write("company.yaml", company)
	f.Write("admin.token", tokenOf("admin"))
	f.Write("tokens", fmt.Sprintf("admin:%s admin\nada:%s operate\nbob:%s operate\n", tokenOf("admin"), tokenOf("ada"), tokenOf("bob")))
	f.tenure("archive", "keygen", "--file", "archive.key")

	f.nodes = f.StartFleet(f.nodeOptions())
	f.clients = map[*trialsite.Node]map[string]*client.Client{}
	for _, n := range f.nodes {
		f.clients[n] = map[string]*client.Client{"admin": n.Admin, "ada": f.Client(n.Addr, tokenOf("ada")), "bob": f.Client(n.Addr, tokenOf("bob"))}
	}

	return f
}

const nodeSettings = `archive: {store: %q, key_file: archive.key, tick: 1s}
backup: {store: %q, recipients: [%s], tick: 45s}
`

func (f *fleet) nodeOptions() trialsite.NodeOptions {
	return trialsite.NodeOptions{
		AdminToken: tokenOf("admin"),
		Settings:   fmt.Sprintf(nodeSettings, f.stores.archive, f.stores.backups, f.identity.Recipient()),
		Flags:      f.stores.flags(),
	}
}

// archiver waits until the last pass of the duty has that result, and returns its holder. A pass that failed for
// an election does not count.
func (f *fleet) archiver(result string) (found *trialsite.Node) {
	type duty struct{ Name, Holder, Result, Why string }
	f.Until("the archiver's pass is "+result, func() error {
		got, err := client.Ask[struct{ Duties []duty }](f.T.Context(), f.nodes[0].Admin, `{ duties { name holder result why } }`, nil)
		for _, found = range f.nodes {
			if slices.ContainsFunc(got.Duties, func(d duty) bool {
				return d.Name == "archive" && d.Holder == found.ID && d.Result == result && !strings.Contains(d.Why, "broker")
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
	f.Check(os.RemoveAll(f.Path("data")))
}
