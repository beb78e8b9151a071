// Package dev is `tenure dev`: one node, or a fleet of processes of this program, on this
// machine and with a company to try. The processes end with the one that started them,
// however it ends, and none is started again.
package dev

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/examples"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/config/statedir"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/asyncwriter"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/platform"
	"github.com/seat-tenure/tenure/internal/node"
)

// options is what `tenure dev` was called with.
type options struct {
	nodes                                    int
	dataDir, listen, natsListen, companyFile string
	acceptDamage                             string
	ephemeral                                bool
	ttlSeconds                               int // 0 for the default
	triggers                                 triggerOptions
}

// Command is `tenure dev`: everything on this machine, with the company Acme.
// version is this program's.
func Command(version string) *cobra.Command {
	var f options
	cmd := &cobra.Command{
		Use:        "dev",
		SuggestFor: []string{"start", "up", "demo"},
		Short:      "run one node, or a fleet of them, on this machine, with a demo company",
		Long: "Runs a node with everything that it needs on this machine: the event log and the API.\n" +
			"The demo company Acme makes posters: its seats lead, writer, reviewer, ops and\n" +
			"support pass each mail on until its poster is delivered. Their agents follow a\n" +
			"script, and need neither a key nor a network. Data is kept between starts, in\n" +
			"$XDG_STATE_HOME/tenure/dev unless --data-dir names another place.\n\n" +
			"If a seat has a web chat, as support does, its address is printed at the start.\n\n" +
			"With --nodes N, each node is a process of its own. Node 1 listens on the port of\n" +
			"--listen, and the others on the ports after it. The first three carry the log.\n" +
			"DIR/node-1 has the first node's file, and the pid and addr of the process that dev\n" +
			"has started. Kill a node, and see the others take its seats. dev does not restart it.\n\n" +
			"Ctrl-C, SIGTERM or closing the terminal ends all nodes, after they have released\n" +
			"their seats.",
		Example: "  tenure dev\n  tenure dev --ephemeral --listen 127.0.0.1:0\n  tenure dev --nodes 3 --data-dir ./fleet\n  tenure dev --company company.yaml",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := f.check(); err != nil {
				return err
			}
			if f.ephemeral {
				dir, err := os.MkdirTemp("", "tenure-dev-")
				if err != nil {
					return err
				}
				defer func() { _ = os.RemoveAll(dir) }()
				f.dataDir = dir
			} else if f.dataDir == "" {
				f.dataDir = usualDir()
			}
			f.dataDir, _ = nodeconfig.ExpandHome(f.dataDir, os.Getenv("HOME")) // loading refuses what is left
			if err := checkDir(f.dataDir, f.nodes); err != nil {
				return err
			}
			doc, err := f.company()
			if err != nil {
				return err
			}
			f.warn(cmd.ErrOrStderr(), doc)
			ctx, stop := untilHangup(cmd.Context())
			defer stop()
			f.listenForChats(ctx, doc)
			if f.nodes > 1 {
				return f.runFleet(ctx, doc, cmd.OutOrStdout(), cmd.ErrOrStderr())
			}
			cfg, err := f.config()
			if err != nil {
				return err
			}
			var hooks string
			return node.Run(ctx, node.Start{
				Config: cfg, Company: doc, Version: version, Stderr: cmd.ErrOrStderr(), Warned: true,
				HooksUp: func(addr string) { hooks = addr },
				Up: func(url string, c company.Company) {
					asyncwriter.Within(bannerFor, func() { f.banner(cmd.OutOrStdout(), url, hooks, c) })
				},
			})
		},
	}
	f.add(cmd)
	return cmd
}

// warn prints what `company validate` would about the user's file, and the limits of this platform.
func (f *options) warn(w io.Writer, doc *roster.Document) {
	if f.companyFile != "" {
		for _, p := range company.Warnings(doc.Name, doc.Text) {
			fmt.Fprintln(w, "warning:", p)
		}
	}
	if platform.Portable {
		fmt.Fprintln(w, "warning: on macOS, programs that an agent starts can outlive its seat's lease; run real fleets on Linux")
	}
}

// untilHangup returns a context that ends with the terminal, but not under nohup.
// SIGHUP has no other use here: dev has no files to read again.
func untilHangup(ctx context.Context) (context.Context, context.CancelFunc) {
	if signal.Ignored(syscall.SIGHUP) {
		return context.WithCancel(ctx)
	}
	return signal.NotifyContext(ctx, syscall.SIGHUP)
}

func (f *options) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.IntVar(&f.nodes, "nodes", 1, "how many nodes: 1, or 3 and more, each a process")
	flags.StringVar(&f.dataDir, "data-dir", "", "where data is kept (default $XDG_STATE_HOME/tenure/dev)")
	flags.BoolVar(&f.ephemeral, "ephemeral", false, "keep nothing: use a temporary directory and remove it at the end")
	flags.StringVar(&f.listen, "listen", nodeconfig.Default().API.Listen, "address of the API, of node 1's in a fleet; port 0 takes a free one")
	flags.StringVar(&f.natsListen, "nats-listen", "", "also let NATS clients on this machine send mail, at host:port; one node only")
	flags.StringVar(&f.acceptDamage, nodeconfig.FlagName("stream.accept_damage"), "", "give up the damaged records that a single node has reported under this id")
	f.triggers.add(cmd)
	flags.StringVar(&f.companyFile, "company", "", "company file to use instead of Acme; once edited, it replaces the company in force at the next start")
	flags.IntVar(&f.ttlSeconds, "lease-ttl-seconds", 0, fmt.Sprintf("lease TTL of a fleet that starts here (default %d, with --nodes %d)",
		nodeconfig.Default().Coordination.LeaseTTLSeconds, fleetTTLSeconds))
}

func (f *options) check() error {
	if err := checkFleetSize(f.nodes); err != nil {
		return err
	}
	if f.ephemeral && f.dataDir != "" {
		return exitcode.Usagef("--ephemeral keeps nothing, and --data-dir says where to keep it; leave one of them out")
	}
	for _, l := range [][2]string{{"--listen", f.listen}, {"--hooks-listen", f.triggers.listen}, {"--nats-listen", f.natsListen}} {
		if nodeconfig.BeyondLoopback(l[1]) {
			return exitcode.Usagef("%s: dev has no TLS, so it is for this machine only; listen on 127.0.0.1 and put a proxy in front, or use `tenure run`", l[0])
		}
	}
	if f.nodes > 1 && f.natsListen != "" {
		return exitcode.Usagef("--nats-listen goes with one node; write stream.listen into the node files of a fleet of your own, as in examples/fleet")
	}
	return nil
}

// company is the document the fleet starts with.
func (f *options) company() (*roster.Document, error) {
	if f.companyFile == "" {
		return &roster.Document{Name: "the demo company", Text: examples.AcmeCompany, First: true}, nil
	}
	return roster.ReadDocument(f.companyFile)
}

func (f *options) runFleet(ctx context.Context, doc *roster.Document, stdout, stderr io.Writer) error {
	dir, err := filepath.Abs(f.dataDir) // the nodes' files work from everywhere
	if err != nil {
		return err
	}
	ttl := cmp.Or(f.ttlSeconds, fleetTTLSeconds)
	return runFleet(ctx, fleetStart{f.nodes, dir, f.ephemeral, f.listen, ttl, doc, f.triggers}, stdout, stderr)
}

// usualDir is where data is kept without --data-dir.
func usualDir() string {
	dir, err := statedir.Path("dev")
	if err != nil {
		return filepath.Join(".", "data")
	}
	return dir
}

// config is the default configuration with a few values of its own.
func (f *options) config() (nodeconfig.Config, error) {
	ttl := cmp.Or(f.ttlSeconds, nodeconfig.Default().Coordination.LeaseTTLSeconds)
	flags := map[string]string{
		nodeconfig.FlagName("data_dir"): f.dataDir, nodeconfig.FlagName("api.listen"): f.listen, nodeconfig.FlagName("stream.listen"): f.natsListen,
		nodeconfig.FlagName("coordination.lease_ttl_seconds"): fmt.Sprint(ttl), nodeconfig.FlagName("node.id"): "dev",
		nodeconfig.FlagName("stream.accept_damage"): f.acceptDamage,
		// The file that a developer has just edited is the company, and --nats-listen is for senders without a secret.
		nodeconfig.FlagName("company.keep_applied"): "false", nodeconfig.FlagName("stream.require_secret"): "false",
	}
	triggers, err := f.triggers.settings(1)
	if err != nil {
		return nodeconfig.Config{}, err
	}
	for path, value := range triggers {
		flags[nodeconfig.FlagName(path)] = value
	}
	cfg, err := loadFlags(flags)
	if err != nil {
		return nodeconfig.Config{}, &exitcode.Error{Code: exitcode.Usage, Err: ofDev(err)}
	}
	return cfg, nil
}

// loadFlags returns the configuration that these flags set. Of the environment, only HOME counts: paths may begin with ~/.
func loadFlags(flags map[string]string) (nodeconfig.Config, error) {
	cfg, _, err := nodeconfig.Load("", []string{"HOME=" + os.Getenv("HOME")}, flags)
	return cfg, err
}

// flagOf has the flags of dev that set a value of the node file under a name
// of their own, by the flag that run has for it.
var flagOf = map[string]string{
	"--api-listen": "--listen", "--stream-listen": "--nats-listen", "--coordination-lease-ttl-seconds": "--lease-ttl-seconds",
}

// ofDev names the flags that dev was called with.
func ofDev(err error) error {
	var problems strictyaml.Problems
	if !errors.As(err, &problems) {
		return err
	}
	own := slices.Clone(problems)
	for i, p := range own {
		if flag, is := flagOf[p.Source]; is {
			own[i].Source, own[i].Path = flag, ""
		}
	}
	return own
}
