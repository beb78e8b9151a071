package cli

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/platform"
	"github.com/seat-tenure/tenure/internal/node"
)

// runCommand is `tenure run`: one node of a fleet.
func runCommand() *cobra.Command {
	var companyFile string
	var supervised, ifNone bool
	cmd := &cobra.Command{
		Use:        "run",
		SuggestFor: []string{"start", "serve", "daemon"},
		Short:      "run a node",
		Long: "Runs one node until SIGINT or SIGTERM. The node then hands its seats over, each after\n" +
			"its running turn. After five minutes, or at a second signal, it ends the turns that\n" +
			"still run. The seats' next holders repeat these turns, except those that have already\n" +
			"changed something outside: they count as failed. A third signal ends the process\n" +
			"immediately, without handing its seats over.\n\n" +
			"On SIGHUP, which a closing terminal sends too, the node reads the API's tokens and\n" +
			"certificate again, opens the file of logging.file again, and goes on.\n\n" +
			"With --company, the node applies that file as the company's newest revision, unless the\n" +
			"same document has been applied before. So an unchanged file is not applied again. An\n" +
			"edited file replaces the revision in force, even if that revision has changes from\n" +
			"\"tenure company apply\" or the console. The node then logs what was dropped, and how to\n" +
			"go back. With --company-keep-applied, it keeps that revision instead. If the file has a\n" +
			"different company name than the revision in force, the node refuses it with exit code 78.\n" +
			"Without --company, the node runs the newest revision in the event log.",
		Example: "  tenure run --config node.yaml --company company.yaml\n" +
			"  tenure run --node-id node-1 --stream-type external --stream-urls nats://127.0.0.1:4222 --coordination-type embedded-kv",
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, _, err := configFromFlags(cmd.Flags())
			if err != nil {
				return err
			}
			var doc *roster.Document
			if companyFile != "" {
				if doc, err = roster.ReadDocument(companyFile); err != nil {
					return err
				}
				doc.First = ifNone
			}
			start := node.Start{Config: cfg, Company: doc, Version: buildVersion(), Stderr: cmd.ErrOrStderr()}
			if supervised {
				return runSupervised(cmd, start)
			}
			if platform.Portable && slices.Contains(cfg.Node.Roles, events.RoleSeats) {
				return &exitcode.Error{Code: exitcode.BadConfig, Err: errSeatsNeedLinux}
			}
			return node.Run(cmd.Context(), start)
		},
	}
	nodeconfig.AddFlags(cmd.Flags())
	cmd.Flags().StringVar(&companyFile, "company", "", "company file to apply at the start, if it is new to the log")
	cmd.Flags().BoolVar(&ifNone, "company-if-none", false, "apply the company file only if the log has no company")
	cmd.Flags().BoolVar(&supervised, "supervised", false, "told to stop, serve the log until stdin is closed, for the nodes that still give seats back")
	for _, ours := range []string{"company-if-none", "supervised"} {
		_ = cmd.Flags().MarkHidden(ours) // for a supervisor; it fails only for a flag that does not exist
	}
	return cmd
}

var errSeatsNeedLinux = errors.New("node.roles: on macOS only `tenure dev` runs seats, because an agent's programs can outlive its lease; remove the role seats, or use Linux")

// runSupervised runs a node whose stdin is a pipe from its supervisor.
func runSupervised(cmd *cobra.Command, start node.Start) error {
	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()
	closed := make(chan struct{})
	go func() { // ends with the supervisor or with this process
		_, _ = io.Copy(io.Discard, cmd.InOrStdin())
		close(closed)
		if platform.Portable { // in place of a parent-death signal
			stop()
		}
	}()
	start.Stay = func() { <-closed }
	start.Warned = true // by the supervisor, once for all nodes
	return node.Run(ctx, start)
}
