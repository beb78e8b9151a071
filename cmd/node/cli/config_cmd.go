package cli

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node"
)

// configFromFlags loads the configuration that a command with config's flags was
// called with. A bad one ends the program with code 78.
func configFromFlags(flags *pflag.FlagSet) (nodeconfig.Config, nodeconfig.Sources, error) {
	c, sources, err := nodeconfig.FromFlags(flags)
	if err != nil {
		return nodeconfig.Config{}, nil, &exitcode.Error{Code: exitcode.BadConfig, Err: err}
	}
	return c, sources, nil
}

// configCommand is `tenure config`: look at a configuration without starting.
func configCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "config",
		Short: "check and show this node's configuration",
		Long: "Flags win over the environment (TENURE_API__LISTEN for api.listen), the environment\n" +
			"wins over the node file, and the node file wins over the defaults.",
		Example: "  tenure config check\n  tenure config print --sources",
		Args:    noArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	command.AddCommand(configCheckCommand(), configPrintCommand())
	return command
}

func configCheckCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "check",
		Short: "check the configuration; exit code 78 if anything is wrong",
		Long: "Reads the configuration as a node would, and starts nothing. It lists all problems at\n" +
			"once: where each is, what is wrong, and what to write instead. It also reads the files\n" +
			"of tokens and certificates. The last lines say what seats can have on this machine: a\n" +
			"user of their own, limits, isolation.\n\n" +
			"It warns if the company file names secrets that this node does not have. It reads no\n" +
			"secret, and does not run secrets.command. It also warns of a certificate that expires\n" +
			"within 30 days.",
		Example: "  tenure config check --config node.yaml\n  tenure config check --config node.yaml --company team.yaml",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, sources, err := configFromFlags(cmd.Flags())
			if err != nil {
				return err
			}
			if err := node.CheckFiles(cfg); err != nil {
				return err
			}
			file, acme, err := companyToCheck(cmd)
			if err != nil {
				return err
			}

			warnings := fewCopies(cfg.Stream) + idleStores(cfg) + missingSecrets(cfg.Secrets.Dir) + lackingSecrets(cfg.Secrets, file, acme.SecretNames())
			warnings += certificateWarnings(cfg, time.Now())
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "the configuration is fine: %d of %d values set, the others default\n%s%s", sources.Given(), len(sources), warnings, abilities())

			return err
		},
	}
	nodeconfig.AddFlags(command.Flags())
	command.Flags().String("company", "", "company `file` whose secrets the node should have (default company.yaml beside the node file)")

	return command
}

// fewCopies warns of fewer copies of the log than servers. Only fleets that earlier builds founded have them.
func fewCopies(s nodeconfig.StreamSection) string {
	servers := len(s.Cluster.Routes)
	if s.Replicas >= servers {
		return ""
	}
	if servers == 4 {
		return "stream.cluster.routes names 4 servers: this is right only while a fleet grows to five or shrinks to three\n"
	}
	return fmt.Sprintf("stream.replicas is %d on %d servers: this is right only if the log of the fleet already has %d; for a new fleet, write %d\n", s.Replicas, servers, s.Replicas, servers)
}

// idleStores warns of stores that this node never writes. That is no error, since a practice restore runs so.
func idleStores(cfg nodeconfig.Config) string {
	if cfg.Archive.Store+cfg.Backup.Store == "" || slices.Contains(cfg.Node.Roles, "workers") {
		return ""
	}
	return "this node writes neither the archive nor backups, because node.roles lacks workers\n"
}

// missingSecrets warns of a folder of secrets that cannot be entered. That is no error, since a node starts without it
// and its company may need no secret.
func missingSecrets(dir string) string {
	if dir == "" {
		return ""
	}

	_, err := os.Stat(dir + "/.") // unlike dir itself, this fails for a file, and without the right to enter
	if err == nil {
		return ""
	}

	return fmt.Sprintf("warning: secrets.dir: %s: %v; until the node can read that folder, seats and hooks that need a secret fail here\n",
		display.Text(dir), display.PathError(err))
}

// abilities says what a node that runs here, as this user, can do for roles with `user` and `limits`.
func abilities() string {
	user, limits := "yes", "yes"
	if err := subprocess.CanSwitch(); err != nil {
		user = "no, " + err.Error()
	}
	if err := subprocess.CanLimit(); err != nil {
		limits = "memory alone, for each process by itself: " + err.Error()
	}
	return "seats can have another user here: " + user + "\nseats can have limits here: " + limits + "\nprograms are isolated here: " + isolationHere() + "\n"
}

func isolationHere() string {
	if err := subprocess.CanConfine(nil); err != nil {
		return "no, " + err.Error() + "; for a seat with a program, " + isolation.WaysOut
	}
	if err := subprocess.CanUseBubblewrap(); err != nil {
		return "yes, with Landlock; Codex and `network` need bubblewrap, but " + err.Error()
	}
	if err := subprocess.CanIsolateNetwork(); err != nil {
		return "yes, with bubblewrap, but " + err.Error()
	}

	return "yes, with bubblewrap"
}

func configPrintCommand() *cobra.Command {
	var format string
	var withSources bool
	command := &cobra.Command{
		Use:   "print",
		Short: "show every effective value, and with --sources where it came from",
		Long: "Shows the configuration that a node would use. With -o yaml, the output is a node file. Passwords in\n" +
			"URLs are hidden.",
		Example: "  tenure config print --sources\n  tenure config print --config node.yaml -o yaml",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if format != "text" && format != "json" && format != "yaml" {
				return &exitcode.Error{Code: exitcode.Usage, Err: fmt.Errorf("--output: %q is not an output format; write text, json or yaml", format)}
			}
			c, sources, err := configFromFlags(cmd.Flags())
			if err != nil {
				return err
			}
			if !withSources {
				sources = nil
			}
			return nodeconfig.Print(cmd.OutOrStdout(), c, sources, format)
		},
	}
	nodeconfig.AddFlags(command.Flags())
	command.Flags().StringVarP(&format, "output", "o", "text", "text, json or yaml")
	command.Flags().BoolVar(&withSources, "sources", false, "say where each value came from")
	return command
}
