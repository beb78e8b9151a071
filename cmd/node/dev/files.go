package dev

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node"
)

// member is one node of a fleet on this machine.
type member struct {
	id         string
	dir        string // its data, its node file, and pid and addr while it runs
	file       string
	text       string // of the file
	carriesLog bool

	child *child
	url   chan string            // gets the API's URL once it serves
	hooks atomic.Pointer[string] // host:port of its hooks listener, if it has one
	at    string                 // that URL, once the node is ready
}

// members is what a plan's nodes are, each with its node file's text.
func members(plan *fleetPlan, f fleetStart) ([]*member, error) {
	nodes := make([]*member, plan.Nodes)
	for i := range nodes {
		set, err := plan.settings(i+1, f.dir, f.listen, f.ttlSeconds)
		if err != nil {
			return nil, err
		}
		triggers, err := f.triggers.settings(i + 1)
		if err != nil {
			return nil, err
		}
		maps.Copy(set, triggers)
		n := &member{
			id: set["node.id"], dir: set["data_dir"], file: filepath.Join(set["data_dir"], "node.yaml"),
			carriesLog: plan.carriesLog(i + 1), url: make(chan string, 1),
		}
		if n.text, err = nodeFileText(plan, n, set, f.doc); err != nil {
			return nil, err
		}
		nodes[i] = n
	}
	return nodes, nil
}

// writeFleet writes the plan, the node files and the company's document: a user
// sees what those of a fleet look like, and can start one node by hand.
func writeFleet(dir string, plan *fleetPlan, nodes []*member, doc *roster.Document) error {
	if err := plan.write(dir); err != nil {
		return fmt.Errorf("data directory %s: %w", dir, display.PathError(err))
	}
	// The demo company is for a fleet's first start: what another version of this
	// program has as one is no news to a fleet that runs.
	_, err := os.Stat(fleetCompanyFile(dir))
	if keep := err == nil && doc.First; !keep {
		if err := node.WriteWhole(fleetCompanyFile(dir), doc.Text); err != nil {
			return fmt.Errorf("data directory %s: %w", dir, display.PathError(err))
		}
	}
	for _, n := range nodes {
		if err := os.MkdirAll(n.dir, 0o700); err != nil {
			return fmt.Errorf("data directory %s: %w", n.dir, display.PathError(err))
		}
		n.gone() // a killed supervisor leaves them behind
		if err := node.WriteWhole(n.file, []byte(n.text)); err != nil {
			return fmt.Errorf("data directory %s: %w", n.dir, display.PathError(err))
		}
	}
	return nil
}

func fleetCompanyFile(dir string) string { return filepath.Join(dir, "company.yaml") }

// nodeFileText is a node file that sets what set does, after it was validated.
func nodeFileText(plan *fleetPlan, n *member, set map[string]string, doc *roster.Document) (string, error) {
	flags := map[string]string{}
	for path, text := range set {
		flags[nodeconfig.FlagName(path)] = text
	}
	cfg, err := loadFlags(flags)
	if err != nil {
		return "", &exitcode.Error{Code: exitcode.Usage, Err: ofDev(err)}
	}
	for _, list := range [][]string{cfg.Confine.Hide, cfg.Confine.Show} { // the nodes' files work from everywhere
		for i, path := range list {
			if list[i], err = filepath.Abs(path); err != nil {
				return "", err
			}
		}
	}

	paths := slices.Collect(maps.Keys(set))
	if doc != nil && !doc.First { // the nodes are started with a copy, and the next start reads the user's file again
		file, err := filepath.Abs(doc.Name)
		if err != nil {
			return "", err
		}
		cfg.Confine.ReadOnly, paths = []string{file}, append(paths, "confine.read_only")
	}
	var b strings.Builder
	fmt.Fprintf(&b, fleetFileHead, n.id, plan.Nodes, shellQuote(n.file))
	err = nodeconfig.Write(&b, cfg, paths, fleetFileNotes)
	return b.String(), err
}

// fleetFileHead begins each node file.
const fleetFileHead = `# %[1]s, one of the %[2]d nodes of "tenure dev --nodes %[2]d", which writes this file
# anew at each start. By itself the node is started, or brought back, with
#
#   tenure run --config %[3]s
#
# Keep the file to yourself: anyone who knows the secret in its URLs can join the
# fleet, as a server or as a node.

`

// fleetFileNotes say of some values why they are so.
var fleetFileNotes = map[string]string{
	"node.id":                        "stable over restarts; the server's name, and so its identity in the cluster",
	"company.keep_applied":           "an edited company file replaces the company in force",
	"stream.listen":                  "for the nodes that carry no log",
	"stream.replicas":                "copies of each stream; the log works while more than half of its servers run",
	"stream.cluster.routes":          "every server, this one too; the same on each",
	"stream.urls":                    "the nodes that carry the log",
	"coordination.type":              "leases ride the stream that all nodes share",
	"coordination.lease_ttl_seconds": "a frozen node's seats are taken after so long",
}

// fleetEnviron is the environment of the nodes: without the variables that would
// outvote their files. What the files leave open it may set, but for a log level that
// drops the lines by which the supervisor knows how the nodes are.
func fleetEnviron(environ []string) []string {
	ours := map[string]bool{}
	for _, path := range nodeconfig.Paths() {
		left := path == "node.labels" || strings.HasPrefix(path, "seat.") || strings.HasPrefix(path, "tracing.")
		ours[nodeconfig.EnvName(path)] = !left
	}
	var kept []string
	for _, pair := range environ {
		if name, _, _ := strings.Cut(pair, "="); !ours[name] || pair == nodeconfig.EnvName("logging.level")+"=debug" {
			kept = append(kept, pair)
		}
	}
	return kept
}

// here notes that the node runs, for scripts: DIR/node-i/pid.
func (n *member) here() error {
	return os.WriteFile(filepath.Join(n.dir, "pid"), fmt.Appendln(nil, n.child.cmd.Process.Pid), 0o600)
}

// serves notes where the node's API answers: DIR/node-i/addr.
func (n *member) serves(url string) error {
	return os.WriteFile(filepath.Join(n.dir, "addr"), []byte(url+"\n"), 0o600)
}

// gone removes both: a number left behind may by now be another process's.
func (n *member) gone() {
	for _, name := range []string{"pid", "addr"} {
		if err := os.Remove(filepath.Join(n.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return // the next start overwrites it
		}
	}
}

// shellQuote writes a word for a shell to be pasted into.
func shellQuote(word string) string {
	if word != "" && !strings.ContainsFunc(word, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-:=@%+,", r)
	}) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
