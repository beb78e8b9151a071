package cli

import (
	"cmp"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

const alarmFields = `alarms { id kind handle node name status since text link }`

func (f apiFleet) alarmRows() [][]string {
	switch {
	case f.Alarms == nil:
		return [][]string{{"alarms", unknown}}
	case len(f.Alarms) > 0:
		return [][]string{{"alarms", fmt.Sprint(len(f.Alarms))}}
	}

	return nil
}

func (o output) alarms(all []model.Alarm, now time.Time) error {
	if len(all) == 0 {
		return nil
	}
	if _, err := fmt.Fprintln(o.w); err != nil {
		return err
	}

	rows := make([][]string, len(all))
	for i, a := range all {
		rows[i] = []string{display.Text(a.ID), ago(&a.Since, now), display.Line(*cmp.Or(a.Handle, a.Node, &a.Kind) + ": " + a.Text)}
	}

	return o.table([]string{"ALARM", "SINCE", "WHY"}, rows)
}

func (c *cli) fleetSeenCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "seen ALARM",
		Short: "mark an alarm as seen, which ends it",
		Long: `Ends an alarm that "tenure fleet" lists. The alarm about an approved call ends only in
this way. Any other alarm also ends by itself after a repair, and comes back if the
failures go on.`,
		Example: "  tenure fleet seen JOB\n  tenure fleet seen server/support/shop",
		Args:    oneArg("alarm"),
		RunE: func(cmd *cobra.Command, args []string) error {
			got, err := askNode[struct{ MarkAlarmSeen bool }](c, cmd, `mutation($id: ID!) { markAlarmSeen(id: $id) }`, map[string]any{"id": args[0]})
			if err != nil {
				return err
			}

			switch o := c.output(cmd); {
			case o.format != formatText:
				return o.json(map[string]bool{"ended": got.MarkAlarmSeen})
			case got.MarkAlarmSeen:
				return o.table(nil, [][]string{{"seen", display.Text(args[0])}})
			default:
				return o.table(nil, [][]string{{"unchanged", "there is no alarm " + display.Text(args[0]) + "; `tenure fleet` lists them"}})
			}
		},
	}
}
