package cli

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) turnCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "turn",
		Short: "what agents read, called and answered in their turns",
		Long: `Each attempt at a turn leaves a record, which is kept for retention.turns. Any node can
read it, also while no node holds the seat.`,
		Example: "  tenure turn ls --failed\n  tenure turn show writer order-4711",
	}, c.turnListCommand(), c.turnShowCommand(), c.turnExplainCommand())
}

const (
	stepUsageFields = `usage { inputTokens cachedTokens outputTokens usd }`
	attemptFields   = `run handle eventIds conversation sender number epoch node began stepCount outcome took error ` + stepUsageFields
	attemptsQuery   = `query($handle: ID, $conversation: String, $failed: Boolean, $first: Int, $after: String) {
  attempts(handle: $handle, conversation: $conversation, failed: $failed, first: $first, after: $after) {
    edges { node { ` + attemptFields + ` } } pageInfo { hasNextPage endCursor }
  }
}`
	attemptsBetweenQuery = `query($since: Time, $until: Time, $handle: ID, $conversation: String, $failed: Boolean, $first: Int, $after: String) {
  attempts: attemptsBetween(since: $since, until: $until, handle: $handle, conversation: $conversation, failed: $failed, first: $first, after: $after) {
    edges { node { ` + attemptFields + ` } } pageInfo { hasNextPage endCursor } recordsBegin
  }
}`
)

type attemptPage struct {
	client.Page[model.Attempt]
	RecordsBegin *time.Time `json:"recordsBegin"`
}

const meansUnended = "an attempt without an outcome still runs, or its node died"

func (c *cli) turnListCommand() *cobra.Command {
	var conversation string
	var failed bool
	var limit int
	var within period
	cmd := &cobra.Command{
		Use:   "ls [HANDLE]",
		Short: "attempts at turns, newest first",
		Long: `Lists the recorded attempts of a seat, or of all seats. --failed lists those that failed
as a whole; an attempt in which only a call failed is not among them. --since and --until
go by the end of an attempt, or by its last step if it has no end.`,
		Example: "  tenure turn ls\n  tenure turn ls writer --failed\n  tenure turn ls writer --conversation acme-launch\n  tenure turn ls --since '2026-03-01 09:00' --until '2026-03-01 10:00'",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(checkLimit(limit, maxPage), within.check()); err != nil {
				return err
			}
			variables := map[string]any{"failed": failed}
			if len(args) > 0 {
				if err := events.ValidHandle(args[0]); err != nil {
					return exitcode.Usagef("%w", err)
				}
				variables["handle"] = args[0]
			}
			if cmd.Flags().Changed("conversation") {
				variables["conversation"] = conversation
			}
			if within.given() {
				within.into(variables)
				return c.listAttempts(cmd, attemptsBetweenQuery, variables, limit)
			}

			return c.listAttempts(cmd, attemptsQuery, variables, limit)
		},
	}
	cmd.Flags().StringVar(&conversation, "conversation", "", "only the attempts in this conversation")
	cmd.Flags().BoolVar(&failed, "failed", false, "only attempts that failed")
	cmd.Flags().IntVar(&limit, "limit", 50, "how many at most")
	within.add(cmd, "attempts that ended")

	return cmd
}

func (c *cli) listAttempts(cmd *cobra.Command, query string, variables map[string]any, limit int) error {
	all := []model.Attempt{}
	for more := true; more && len(all) < limit; {
		variables["first"] = limit - len(all)
		got, err := askNode[struct{ Attempts attemptPage }](c, cmd, query, variables)
		if err != nil {
			return err
		}
		if !got.Attempts.PageInfo.HasNextPage {
			warnOfExpiry(cmd, got.Attempts.RecordsBegin)
		}

		for _, e := range got.Attempts.Edges {
			if !slices.ContainsFunc(all, func(a model.Attempt) bool { return a.Run == e.Node.Run }) {
				all = append(all, e.Node)
			}
		}
		if more = got.Attempts.PageInfo.HasNextPage; more {
			if variables["after"] = got.Attempts.PageInfo.EndCursor; len(all) >= limit {
				warn(cmd, moreToShow)
			}
		}
	}
	if slices.ContainsFunc(all, func(a model.Attempt) bool { return a.Outcome == nil }) {
		warn(cmd, meansUnended)
	}

	return listing[model.Attempt]{
		whole: map[string]any{"attempts": all}, items: all,
		header: []string{"BEGAN", "SEAT", "MAIL", "ATTEMPT", "OUTCOME", "TOOK", "STEPS", "CONVERSATION", "ERROR"},
		row: func(a model.Attempt) []string {
			return []string{
				ago(&a.Began, c.now()), display.Text(a.Handle), list(a.EventIds), strconv.Itoa(a.Number), known(a.Outcome), lasted(a.Took),
				strconv.Itoa(a.StepCount), given(a.Conversation), brief(*cmp.Or(a.Error, new(none))),
			}
		},
	}.write(c.output(cmd))
}
