package cli

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) estateCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "estate",
		Short: "the nodes' copies of the shared tasks, pages and files",
		Long: `Every node with the role data keeps a copy of the estate. A copy that is behind is still
used. A copy that is wrong is taken out of service, and its node uses another node's copy.`,
		Example: "  tenure estate status",
	}, &cobra.Command{
		Use:     "status",
		Short:   "show the estate's size and every copy",
		Long:    "Shows how large the estate is, and each data node's state, position and lag. REASON says why\na copy is out of service.",
		Example: "  tenure estate status",
		Args:    noArgs,
		RunE:    c.estateStatus,
	}, c.nodeVerb(nodeVerb{
		verb: "evict", mutation: "evictNode", short: "take a node's copy out of service",
		long: `Stops a data node from serving the estate, and lets retention purge what that node has not
read. Evict a node that is gone for good. If you evict a node that is still running, it keeps
its seats and uses another node's copy.`,
		example: "  tenure estate evict node-3 --reason 'decommissioned'",
	}), c.nodeVerb(nodeVerb{
		verb: "readmit", mutation: "readmitNode", short: "let an evicted node serve again",
		long:    "Ends an eviction. If the node has missed events that were purged, it rebuilds its copy first.",
		example: "  tenure estate readmit node-3 --reason 'back from repair'",
	}))
}

const estateFields = `generation records bytes unembedded objectsMissing nodes { id state reason position lag }`

func (c *cli) estateStatus(cmd *cobra.Command, _ []string) error {
	e, err := askEstate[model.Estate](c, cmd, "query", "estate", nil, estateFields)
	if err != nil {
		return err
	}
	out := c.output(cmd)
	if out.format != formatText {
		return out.json(e)
	}
	if err := out.table(nil, [][]string{
		{"generation", strconv.Itoa(e.Generation)}, {"records", known(e.Records)}, {"bytes", known(e.Bytes)},
		{"unembedded", known(e.Unembedded)}, {"objects missing", known(e.ObjectsMissing)},
	}); err != nil {
		return err
	}
	fmt.Fprintln(cmd.OutOrStdout())
	var rows [][]string
	for _, n := range e.Nodes {
		rows = append(rows, []string{display.Text(n.ID), cell(n.State), given(n.Reason), known(n.Position), known(n.Lag)})
	}
	return out.table([]string{"NODE", "STATE", "REASON", "POSITION", "LAG"}, rows)
}

func (c *cli) retentionCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:     "retention",
		Short:   "how much of the estate's history is kept",
		Long:    "Replaced versions of tasks and pages are purged once they are old enough and no copy or\nbackup needs them.",
		Example: "  tenure retention status",
	}, &cobra.Command{
		Use:   "status",
		Short: "show the retention floor and what holds it",
		Long: `Shows the position up to which history may be purged, and why no more can be purged: the
rest is too young, a node has not read further, the newest backup ends there, or a running
rebuild or backup needs it.`,
		Example: "  tenure retention status",
		Args:    noArgs,
		RunE:    c.retentionStatus,
	}, c.reanchorCommand())
}

const retainedFields = `stream floor heldBy node since`

func (c *cli) retentionStatus(cmd *cobra.Command, _ []string) error {
	r, err := askEstate[struct {
		Logs []model.RetainedLog `json:"logs"`
	}](c, cmd, "query", "retention", nil, "logs { "+retainedFields+" }")
	if err != nil {
		return err
	}
	return listing[model.RetainedLog]{whole: r, items: r.Logs, header: []string{"STREAM", "FLOOR", "HELD BY", "NODE", "SINCE"}, row: func(l model.RetainedLog) []string {
		return []string{display.Text(l.Stream), cell(l.Floor), given(l.HeldBy), given(l.Node), ago(l.Since, c.now())}
	}}.write(c.output(cmd))
}

func (c *cli) reanchorCommand() *cobra.Command {
	var a act
	var from string
	var fromLog bool
	cmd := &cobra.Command{
		Use:   "reanchor",
		Short: "recover the estate after its stream was lost or replaced",
		Long: `Begins a new generation of the estate when no copy serves. --from replaces the stream with
one node's copy: choose the highest position in "tenure estate status". --from-log accepts the
stream as it is, and discards whatever only the copies have. If it is interrupted, run it again.`,
		Example: "  tenure retention reanchor --from node-1 --dry-run\n  tenure retention reanchor --from node-1 --reason 'the stream was deleted'",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case (from != "") == fromLog:
				return exitcode.Usagef("give either --from NODE or --from-log")
			case fromLog:
				return c.operate(cmd, &a, "reanchor the estate from the log", "reanchor", map[string]any{"fromLog": true})
			}
			if err := validName(from); err != nil {
				return err
			}
			return c.operate(cmd, &a, "reanchor the estate from node "+from, "reanchor", map[string]any{"from": from})
		},
	}
	a.add(cmd)
	cmd.Flags().StringVar(&from, "from", "", "the node whose copy becomes the estate")
	cmd.Flags().BoolVar(&fromLog, "from-log", false, "accept the stream as it is")
	return cmd
}
