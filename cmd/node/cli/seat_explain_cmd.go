package cli

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

const explanationFields = `handle verdict holder group eligible rules why`

const explainQuery = `query($handle: ID!, $without: [ID!]) { ` + asOfFields + ` explanation: explainPlacement(handle: $handle, without: $without) { ` + explanationFields + ` }
  seat(handle: $handle) { budgetWait pause { ` + pauseFields + ` } ` + client.LastErrorFields + ` ` + client.LoadFields + ` } }`

type explained struct {
	AsOf        asOf                        `json:"asOf"`
	Explanation *model.PlacementExplanation `json:"explanation"`
	Seat        *struct {
		Pause      *pause           `json:"pause"`
		Error      client.LastError `json:"lastError"`
		BudgetWait *string          `json:"budgetWait,omitempty"`
		Load       *client.Load     `json:"load"`
	} `json:"seat"`
}

func (c *cli) seatExplainCommand() *cobra.Command {
	var without []string
	cmd := &cobra.Command{
		Use:   "explain HANDLE",
		Short: "why a node holds a seat, or why no node does",
		Long: `Says which nodes may run a seat, which one holds it, and what will happen next. --without
answers as if those nodes had left. The command changes nothing.

The verdicts: placed; surplus (its holder has more seats than its share, and releases this
one); leaving (its holder is cordoned, draining or withdrawn); misplaced (its holder does
not match its placement); waiting (its holder is gone or silent, its lease not yet over); unproven
(its teardown keeps failing); free; unplaceable (no node may run it); removed (the company
has no such seat); unknown. The turns of a seat that is placed may still fail: its last
error says why. docs/conformance.md has the rules behind a verdict, by their ids.

If mail waits behind other conversations, "limited by" names the key that lets more turns run.
It also says when a conversation waits for an outside call of the seat's former holder.`,
		Example: "  tenure seat explain writer\n  tenure seat explain writer --without node-1,node-2",
		Args:    oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, name := range append([]string{args[0]}, without...) {
				if err := validName(name); err != nil {
					return err
				}
			}
			variables := map[string]any{"handle": args[0]}
			if len(without) > 0 {
				variables["without"] = without
			}
			got, err := askNode[explained](c, cmd, explainQuery, variables)
			if err != nil {
				return err
			}
			if got.Explanation == nil {
				return neverSeat(args[0], got.AsOf, c.now())
			}
			return c.writeExplanation(cmd, got)
		},
	}
	cmd.Flags().StringSliceVar(&without, "without", nil, "check as if these nodes had left")
	return cmd
}

func (c *cli) writeExplanation(cmd *cobra.Command, e explained) error {
	out := c.output(cmd)
	if out.format != formatText {
		return out.json(e)
	}
	x := e.Explanation
	eligible := list(x.Eligible)
	if x.Verdict == unknown && len(x.Eligible) == 0 {
		eligible = unknown
	}
	rows := [][]string{
		{"seat", display.Text(x.Handle)},
		{"verdict", display.Text(x.Verdict)},
		{"why", display.Text(x.Why)},
		{"node", given(x.Holder)},
		{"placement", display.Text(cmp.Or(x.Group, none))},
		{"may run it", eligible},
		{"rules", list(x.Rules)},
	}
	if s := e.Seat; s != nil { // placed, and perhaps doing nothing
		if s.Pause != nil {
			rows = append(rows, s.Pause.row(c.now()))
		}
		if x.Holder != nil {
			rows = append(rows, loadRows(s.Load)...)
		}
		rows = append(rows, budgetRows(s.BudgetWait)...)
		rows = append(rows, errorRows(s.Error, s.Pause != nil, c.now())...)
	}
	if err := out.table(nil, rows); err != nil {
		return err
	}
	c.standing(cmd, e.AsOf)
	return nil
}
