package cli

import (
	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

func (c *cli) dutyCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "duty",
		Short: "periodic work that one node does for the fleet",
		Long: `A duty, such as firing schedules or trimming the log, runs on one node with the role workers
at a time. Another node takes it over when that one stops.`,
		Example: "  tenure duty ls",
	}, &cobra.Command{
		Use:   "ls",
		Short: "list the duties, with holder, last pass and result",
		Long: `Lists each duty with the node that holds it and that node's last pass. RESULT is ok or failed;
pending before the holder's first pass has ended; unknown if the holder does not answer; and
idle if no node holds the duty, because it has nothing to do, no node is able to do it, or its
next pass on another node is not due yet.`,
		Example: "  tenure duty ls\n  tenure duty ls -o jsonl",
		Args:    noArgs,
		RunE:    c.listDuties,
	})
}

const dutyFields = `name holder epoch lastPass result why`

func (c *cli) listDuties(cmd *cobra.Command, _ []string) error {
	got, err := askNode[struct {
		Duties []model.Duty `json:"duties"`
	}](c, cmd, `query { duties { `+dutyFields+` } }`, nil)
	if err != nil {
		return err
	}
	out := c.output(cmd)
	if out.format != formatText {
		return listing[model.Duty]{whole: got, items: got.Duties}.write(out)
	}
	var rows [][]string
	for _, d := range got.Duties {
		result, last := d.Result, none
		if d.LastPass != nil || result == "unknown" {
			last = ago(d.LastPass, c.now())
		}
		if d.Why != nil {
			result += ": " + *d.Why
		}
		rows = append(rows, []string{display.Text(d.Name), given(d.Holder), last, display.Line(result)})
	}
	return out.table([]string{"DUTY", "HOLDER", "LAST PASS", "RESULT"}, rows)
}
