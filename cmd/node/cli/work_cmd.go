package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) workCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "work",
		Short: "all that one request has caused, on every seat",
		Long: `One mail can lead to turns, questions and jobs on many seats. "tenure turn explain" shows
that work, and "tenure work cancel" ends it.`,
		Example: "  tenure work cancel lead order-17 --reason 'the customer has left'",
	}, c.workCancelCommand())
}

func (c *cli) workCancelCommand() *cobra.Command {
	var a act
	cmd := &cobra.Command{
		Use:   "cancel HANDLE MAIL_ID",
		Short: "end a request on all seats",
		Long: `Cancels the work that a mail belongs to, for good. Its running turns are stopped, its jobs
end, and its waiting mail gets no turn. No seat is woken, and the first sender gets the
outcome stopped. Other work goes on, and no seat is paused.

A call that is under way finishes. Nothing is undone: the command lists the calls that were
made. Repeating it does no harm.`,
		Example: "  tenure work cancel lead order-17 --reason 'the customer has left'\n  tenure work cancel lead order-17 --dry-run",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return exitcode.Usagef("write the seat's handle and the mail's id; `tenure turn ls` lists both")
			}

			return validName(args[0])
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			what := fmt.Sprintf("cancel the work of mail %q of seat %s", args[1], args[0])
			return c.operate(cmd, &a, what, "cancelWork", map[string]any{"handle": args[0], "eventId": args[1]})
		},
	}
	a.add(cmd)

	return cmd
}

// cancelledRows lists what cancelled work had done. It returns nothing for nil.
func cancelledRows(work *client.CancelledWork) (rows [][]string) {
	if work == nil {
		return nil
	}

	for _, open := range work.Open {
		rows = append(rows, []string{"ends", display.Text(open)})
	}
	if len(work.Open) == 0 {
		rows = append(rows, []string{"ends", "nothing was open, as far as the records that you may see tell"})
	}

	for _, call := range work.Calls {
		rows = append(rows, []string{"call", display.Text(call.Handle + ": " + call.Tool + " " + given(call.Arguments) + ", " + call.Outcome)})
	}
	switch {
	case work.Incomplete:
		rows = append(rows, []string{"calls", "some may be missing from this list, or a seat has not answered yet; see `tenure turn explain`"})
	case len(work.Calls) == 0:
		rows = append(rows, []string{"calls", "none were made"})
	}

	return rows
}
