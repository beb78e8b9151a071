package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/channel/schedule"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

const maxDueTimes = 10_000

func (c *cli) scheduleCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:     "schedule",
		Short:   "schedules of seats: list, preview and run them",
		Long:    "A schedule sends a seat mail at fixed times. Schedules are part of the company file.",
		Example: "  tenure schedule ls\n  tenure schedule run support digest --wait",
	}, c.scheduleListCommand(), c.scheduleNextCommand(), c.scheduleRunCommand())
}

const schedulesQuery = `query($after: String) {
  schedules(first: 500, after: $after) { edges { node { ` + scheduleFields + ` } } pageInfo { hasNextPage endCursor } }
}`

const scheduleFields = `handle name next lastDue lastOutcome`

func (c *cli) scheduleListCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "ls",
		Short: "all schedules, when they are due next, and what happened last",
		Long: `Lists the schedules of all seats. The outcome of the last due time is sent,
skipped_catchup (it was too late), skipped_paused, or skipped_busy (the previous mail
was still waiting or running).`,
		Example: "  tenure schedule ls\n  tenure schedule ls -o jsonl",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			rows := []model.SeatSchedule{}
			for page := (client.PageInfo{HasNextPage: true}); page.HasNextPage; {
				got, err := askNode[struct {
					Schedules client.Page[model.SeatSchedule]
				}](c, cmd, schedulesQuery, map[string]any{"after": page.EndCursor})
				if err != nil {
					return err
				}
				rows, page = append(rows, got.Schedules.Nodes()...), got.Schedules.PageInfo
			}
			return listing[model.SeatSchedule]{
				whole: map[string]any{"schedules": rows}, items: rows, header: []string{"SEAT", "NAME", "NEXT", "LAST DUE", "LAST OUTCOME"},
				row: func(r model.SeatSchedule) []string {
					return []string{display.Text(r.Handle), display.Text(r.Name), wallTime(&r.Next), wallTime(r.LastDue), given(r.LastOutcome)}
				},
			}.write(c.output(cmd))
		},
	}
}

func scheduleArgs(n int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != n {
			return exitcode.Usagef("this command takes %d arguments, and got %d: %s", n, len(args), usage(cmd))
		}
		return nil
	}
}

func (c *cli) scheduleNextCommand() *cobra.Command {
	var from string
	var count int
	cmd := &cobra.Command{
		Use:     "next FILE HANDLE NAME",
		Short:   "the next due times of a schedule, without a node",
		Long:    "Reads a company file (- is stdin), and lists when one of its schedules is due, in UTC.",
		Example: "  tenure schedule next company.yaml support digest\n  tenure schedule next company.yaml support digest --from 2027-03-27T00:00:00Z --count 3",
		Args:    scheduleArgs(3),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if count < 1 || count > maxDueTimes {
				return exitcode.Usagef("--count: %d is not between 1 and %d", count, maxDueTimes)
			}
			after := c.now()
			if cmd.Flags().Changed("from") {
				if after, err = units.Time(from, after); err != nil {
					return exitcode.Usagef("--from: %w", err)
				}
			}
			s, err := readSchedule(cmd, args[0], args[1], args[2])
			if err != nil {
				return err
			}
			return writeDueTimes(c.output(cmd), s, after, count)
		},
	}
	cmd.Flags().StringVar(&from, "from", "", "list the due times after this time (default now)")
	cmd.Flags().IntVar(&count, "count", 5, "how many to list")
	return cmd
}

func readSchedule(cmd *cobra.Command, path, handle, name string) (s company.Schedule, _ error) {
	file, doc, err := readDocument(cmd, path)
	if err != nil {
		return s, err
	}
	parsed, err := company.Parse(file, doc)
	if err != nil {
		return s, badDocument(file, problemsOf(err))
	}
	role, found := parsed.Role(handle)
	if !found {
		return s, fmt.Errorf("%s has no seat %q%s", file, handle, display.DidYouMean(parsed.Nearest(handle, 3), "write the handle of one of its roles"))
	}
	var names []string
	for _, s := range role.Schedules {
		if names = append(names, s.Name); s.Name == name {
			return s, nil
		}
	}
	return s, fmt.Errorf("%s has no schedule %q%s", handle, name, display.DidYouMean(names, "write schedules into its role"))
}

func writeDueTimes(out output, s company.Schedule, after time.Time, count int) error {
	times, err := schedule.Timetable(s.Timing)
	if err != nil {
		return err
	}
	type row struct {
		Due time.Time `json:"due"`
	}
	rows := make([]row, count)
	for i := range rows {
		after = times.Next(after)
		rows[i].Due = after
	}
	return listing[row]{
		whole: map[string]any{"times": rows}, items: rows, header: []string{"DUE", "IN ITS ZONE"},
		row: func(r row) []string {
			return []string{r.Due.Format(time.RFC3339Nano), times.In(r.Due).Format("Mon 2006-01-02 15:04:05 MST")}
		},
	}.write(out)
}

const runScheduleMutation = `mutation($handle: ID!, $name: ID!, $id: ID!) {
  sendMessage: runSchedule(handle: $handle, name: $name, id: $id) { id mailSequence }
}`

func (c *cli) scheduleRunCommand() *cobra.Command {
	f := sendFlags{mailType: events.TaskAssigned, data: "{}"}
	cmd := &cobra.Command{
		Use:   "run HANDLE NAME",
		Short: "send a schedule's mail now",
		Long: `Sends one extra mail with the schedule's data, conversation and post_to. Its due times
do not change. The output and the exit codes are those of "tenure send".

If the seat starts a job, as a coding agent does, --wait prints only {"job":ID}. Add --follow
to wait for the result, or use "tenure job wait ID".`,
		Example: "  tenure schedule run support digest --wait\n  tenure schedule run dev nightly --wait=10m --follow",
		Args:    scheduleArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			mail, err := c.mail(cmd, args[0], f)
			if err != nil {
				return err
			}
			if id, chosen := mail["id"].(string); chosen && !cmd.Flags().Changed("id") { // so that its turn knows the schedule's open jobs
				mail["id"] = events.ScheduleMailID(args[1], id)
			}
			return c.submit(cmd, args[0], f, runScheduleMutation, map[string]any{"handle": args[0], "name": args[1], "id": mail["id"]})
		},
	}
	f.addIDAndWait(cmd)
	return cmd
}
