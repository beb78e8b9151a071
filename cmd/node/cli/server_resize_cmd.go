package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	resizePause = 250 * time.Millisecond
	// resizeOutage outlasts an election, such as the one that stopping two servers may have caused.
	resizeOutage = 30 * time.Second
)

func (c *cli) resizeServersCommand() *cobra.Command {
	var a act
	timeout := time.Hour
	cmd := &cobra.Command{
		Use:        "resize 3|5",
		SuggestFor: []string{"add", "grow", "shrink", "scale"},
		Short:      "grow the event log to five servers, or shrink it to three",
		Long: `Exactly the servers that are to keep the event log must be online. To grow, first write the
files of two more with "tenure init DIR --add ID=HOST --replica", and start them. To shrink,
first stop the two that leave: every server that is offline loses its vote.

The command changes one stream after the other while the seats work, and ends when all servers
are current. If it is interrupted, run it again. It needs a token with the role admin.

Refusals: TOO_FEW_SERVERS (start more), SERVER_ONLINE (stop those that leave), NO_QUORUM,
NOT_EMBEDDED (ask a node that hosts a server).`,
		Example: "  tenure server resize 5\n  tenure server resize 3 --dry-run",
		Args:    oneArg("number of servers"),
		RunE: func(cmd *cobra.Command, args []string) error {
			servers, _ := strconv.Atoi(args[0])
			if servers != 3 && servers != 5 {
				return exitcode.Usagef("%q: a cluster has 3 or 5 servers", args[0])
			}
			if err := errors.Join(a.check(), bounded("--timeout", timeout, 24*time.Hour)); err != nil {
				return err
			}

			return c.resizeServers(cmd, &a, servers, timeout)
		},
	}
	a.add(cmd)
	cmd.Flags().DurationVar(&timeout, "timeout", timeout, "how long to wait for the copies")

	return unasked(cmd, "resized by hand")
}

func (c *cli) resizeServers(cmd *cobra.Command, a *act, servers int, timeout time.Duration) error {
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	arguments := map[string]any{"servers": servers, "reason": a.reason}
	if a.dryRun {
		return c.would(cmd, cl, "resizeLog", arguments)
	}

	if !a.yes && c.attended(cmd) { // the question names the servers that would be removed
		found, err := cl.Would(cmd.Context(), "resizeLog", arguments)
		if err != nil {
			return err
		}
		if err := c.confirm(cmd, a, display.Text(found.Would)); err != nil {
			return err
		}
	}

	last, err := takeResizeSteps(cmd.Context(), cl, arguments, timeout, cmd.ErrOrStderr())
	if err != nil && cmd.Context().Err() != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "the resize may be half done; run the command again to finish it")
	}
	if err != nil {
		return err
	}

	out := c.output(cmd)
	if out.format != formatText {
		return out.json(last)
	}
	_, err = fmt.Fprintln(out.w, display.Text(last.Resize.Step))

	return err
}

// takeResizeSteps asks for steps until the last, which it returns. It tells of each change, and of each wait that lasts.
func takeResizeSteps(ctx context.Context, cl *client.Client, arguments map[string]any, timeout time.Duration, progress io.Writer) (client.Accepted, error) {
	began := time.Now()
	answered, told := began, began

	for {
		got, err := cl.Operate(ctx, "resizeLog", arguments)
		api, isAPI := errors.AsType[*client.APIError](err)
		passes := isAPI && api.Extensions.Code == client.CodeUnavailable && time.Since(answered) < resizeOutage

		switch {
		case passes:
			got.Resize = &client.Resizing{Waits: true, Step: "waiting for the event log to answer"}
		case err != nil:
			return got, err
		case got.Resize == nil:
			return got, fmt.Errorf("the node at %s does not say which step it took; it may run another version", cl.Addr())
		case got.Resize.Done:
			return got, nil
		default:
			answered = time.Now()
		}

		step := display.Text(got.Resize.Step)
		if !got.Resize.Waits || time.Since(told) >= logEvery {
			fmt.Fprintln(progress, step)
			told = time.Now()
		}

		if time.Since(began) >= timeout {
			return got, fmt.Errorf("the resize is not finished after %s (%s); run the command again to go on", human(timeout), step)
		}
		if !retry.Sleep(ctx, resizePause) {
			return got, context.Cause(ctx)
		}
	}
}
