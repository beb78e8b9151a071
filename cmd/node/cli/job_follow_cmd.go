package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// repeatUntil calls done with growing pauses until it returns true or timeout fires, and once more then.
func repeatUntil(ctx context.Context, timeout <-chan time.Time, done func() bool) error {
	for pause := askSoon; !done(); pause = min(pause*5/4, askLate) {
		select {
		case <-ctx.Done():
			return errors.New("interrupted")
		case <-timeout:
			done()
			return nil
		case <-time.After(pause):
		}
	}
	return nil
}

func (c *cli) jobWaitCommand() *cobra.Command {
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "wait ID",
		Short: "wait until a job, and every job that follows it, has ended",
		Long: `Waits until the job has ended. If its agent suspended again, it waits for that job too, and
so on. Then it shows the last job. If the agent asked another seat, it waits for the end of
that work, and shows its reply. Exit code 0 if that ended as COMPLETED, 4 at the timeout, else 1.`,
		Example: "  tenure job wait ID\n  tenure job wait ID --timeout 8h -o json | jq .reply",
		Args:    oneArg("job id"),
		RunE: c.connected(func(cmd *cobra.Command, cl *client.Client, args []string) error {
			if timeout <= 0 {
				return exitcode.Usagef("--timeout: %s is not a time to wait; write one such as 10m", timeout)
			}
			hide := showWait(cmd.ErrOrStderr(), "for the job, "+human(timeout)+" at most")
			j, err := awaitJob(cmd.Context(), cl, args[0], timeout)
			hide()
			if err == nil {
				err = c.output(cmd).job(j)
			}
			switch {
			case err != nil:
				return err
			case j.End == nil || j.Next != nil:
				return &exitcode.Error{Code: exitcode.TimedOut, Err: fmt.Errorf("%s was still %s when the %s were over", j.ID, j.State, human(timeout))}
			case *j.End != model.JobEndCompleted:
				return fmt.Errorf("%s ended as %s: %s", j.ID, *j.End, given(j.Why))
			}
			return j.unfinished
		}),
	}
	cmd.Flags().DurationVar(&timeout, "timeout", 10*time.Minute, "how long to wait for the end")
	return cmd
}

// awaitJob returns the last job of a chain when it has ended, or as it was last seen at the timeout. It outlasts a
// restart of the node.
func awaitJob(ctx context.Context, cl *client.Client, id string, timeout time.Duration) (last apiJob, failed error) {
	interrupted := repeatUntil(ctx, time.After(timeout), func() bool {
		for {
			j, err := getJob(ctx, cl, id)
			if err != nil {
				if last.ID == "" || !client.Passing(err) {
					failed = err
				}
				return failed != nil && !holderMissing(err)
			}

			failed = nil // an election has passed
			if last = j; j.Next == nil {
				return j.End != nil && last.followQuestion(ctx, cl)
			}
			id = *j.Next
		}
	})
	return last, cmp.Or(interrupted, failed)
}

func (c *cli) jobLogsCommand() *cobra.Command {
	var follow bool
	cmd := &cobra.Command{
		Use:   "logs ID",
		Short: "show what a sandbox's command wrote to stderr",
		Long: `Shows the last 16 KiB that the job's latest launch wrote to stderr, without secrets. With -f
it goes on until the command exits, and may miss lines if the job writes more than 16 KiB a
second.`,
		Example: "  tenure job logs ID\n  tenure job logs ID -f",
		Args:    oneArg("job id"),
		RunE: c.connected(func(cmd *cobra.Command, cl *client.Client, args []string) (err error) {
			l := jobLog{id: args[0]}
			interrupted := repeatUntil(cmd.Context(), nil, func() bool {
				var news string
				if news, err = l.read(cmd.Context(), cl); err != nil {
					passes := holderMissing(err) || (l.running && client.Passing(err))
					return !follow || !passes
				}
				if news != "" || !follow {
					err = c.writeJobLog(cmd, l.id, news)
				}
				return err != nil || !follow || !l.running
			})
			if interrupted != nil {
				return nil
			}
			return err
		}),
	}
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep showing new lines until the command exits")
	return cmd
}

// jobLog follows the log of one job.
type jobLog struct {
	id, seen string
	launch   int
	running  bool // or about to be launched
}

// read returns what is new in the log. It reads the state first, so that the last lines are not missed.
func (l *jobLog) read(ctx context.Context, cl *client.Client) (string, error) {
	j, err := getJob(ctx, cl, l.id)
	if err != nil {
		return "", err
	}
	if j.Kind != model.JobKindSandbox {
		return "", fmt.Errorf("%s is of kind %s, and only sandbox jobs have a log; see `tenure job show %[1]s`", j.ID, j.Kind)
	}
	l.running = j.State == model.JobStateRunning || j.State == model.JobStateReady && j.Outcome == nil
	got, unseen, err := askPart[struct{ JobLog string }](ctx, cl, `query($id: ID!) { jobLog(id: $id) }`, map[string]any{"id": j.ID})
	if err := cmp.Or(err, unseen); err != nil || got.JobLog == "" {
		return "", err
	}
	if j.Launch != nil && *j.Launch != l.launch {
		l.launch, l.seen = *j.Launch, ""
	}
	news := afterOverlap(l.seen, got.JobLog)
	l.seen = got.JobLog
	return news, nil
}

// afterOverlap returns what a later window of a text adds to an earlier one.
func afterOverlap(earlier, later string) string {
	for !strings.HasPrefix(later, earlier) {
		earlier = earlier[1:]
	}
	return later[len(earlier):]
}

func (c *cli) writeJobLog(cmd *cobra.Command, id, text string) error {
	if out := c.output(cmd); out.format != formatText {
		return out.json(map[string]string{"id": id, "log": text})
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = printableLine(line)
	}
	_, err := fmt.Fprint(cmd.OutOrStdout(), strings.Join(lines, "\n"))
	return err
}
