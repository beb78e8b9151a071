package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const (
	integrationFields = `kind state since findings { seat problem fix } why`
	passTimeout       = 3 * time.Minute // two for the pass, and time for its lease
)

func (c *cli) integrationCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "integration",
		Short: "outside systems that are kept in line with the company",
		Long: `An integration is a program in the company file, or the built-in check of the seats'
Slack apps. The fleet runs each one periodically and after every revision, one pass at a time.`,
		Example: "  tenure integration ls\n  tenure integration run accounts",
	}, &cobra.Command{
		Use:   "ls",
		Short: "list the integrations and what they found",
		Long: `Lists the newest result of each integration: ready, needs_action with its findings, failed,
or unknown before the first pass. SINCE is when the result last changed.`,
		Example: "  tenure integration ls\n  tenure integration ls -o jsonl",
		Args:    noArgs,
		RunE:    c.listIntegrations,
	}, &cobra.Command{
		Use:   "run KIND",
		Short: "run a pass of an integration now",
		Long: `Runs a pass, waits for it and prints its result. The exit code is 0 if the integration is
ready, and 1 otherwise. It is refused while another pass of the same kind is under way, and
needs a token with the role admin.`,
		Example: "  tenure integration run accounts",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 {
				return exitcode.Usagef("expected one kind, got %d; usage: %s", len(args), usage(cmd))
			}
			return validName(args[0])
		},
		RunE: c.runIntegration,
	})
}

func (c *cli) listIntegrations(cmd *cobra.Command, _ []string) error {
	got, err := askNode[struct {
		Integrations []model.Integration `json:"integrations"`
	}](c, cmd, `query { integrations { `+integrationFields+` } }`, nil)
	if err != nil {
		return err
	}
	return c.writeIntegrations(cmd, got, got.Integrations...)
}

func (c *cli) runIntegration(cmd *cobra.Command, args []string) error {
	if !cmd.Flags().Changed("timeout") {
		c.timeout = passTimeout
	}
	got, err := askNode[struct{ RunIntegration model.Integration }](c, cmd,
		`mutation($kind: ID!) { runIntegration(kind: $kind) { `+integrationFields+` } }`, map[string]any{"kind": args[0]})
	if err != nil {
		return err
	}
	result := got.RunIntegration
	if err := c.writeIntegrations(cmd, result, result); err != nil || result.State == string(events.IntegrationReady) {
		return err
	}
	return fmt.Errorf("%s is not ready", args[0])
}

func (c *cli) writeIntegrations(cmd *cobra.Command, whole any, all ...model.Integration) error {
	out := c.output(cmd)
	if out.format != formatText {
		return listing[model.Integration]{whole: whole, items: all}.write(out)
	}
	var rows [][]string
	for _, in := range all {
		row := []string{display.Text(in.Kind), display.Text(in.State), ago(in.Since, c.now())}
		for _, line := range findingLines(in) {
			rows, row = append(rows, append(row, display.Line(line))), make([]string, len(row))
		}
	}
	return out.table([]string{"KIND", "STATE", "SINCE", "FINDINGS"}, rows)
}

// findingLines returns at least one line.
func findingLines(in model.Integration) (lines []string) {
	if in.Why != nil {
		return strings.Split(*in.Why, "\n")
	}
	if len(in.Findings) == 0 {
		return []string{none}
	}
	for _, f := range in.Findings {
		line := f.Problem
		if f.Seat != nil {
			line = *f.Seat + ": " + line
		}
		if f.Fix != nil {
			line += "; " + *f.Fix
		}
		lines = append(lines, line)
	}
	return lines
}
