package cli

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

func (c *cli) callCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "call",
		Short: "what the agents of seats did outside",
		Long: `A node records a call that reaches outside before it makes the call. So the log has every
call that an agent made, or may have made, even if its node died.`,
		Example: "  tenure call ls writer\n  tenure call ls writer --outcome unknown\n  tenure call check support shop__refund --args '{\"amount\":120}'",
	}, c.callListCommand(), c.callCheckCommand())
}

const callsQuery = `query($handle: ID!, $outcomes: [CallOutcome!], $first: Int, $after: String) {
  calls(handle: $handle, outcomes: $outcomes, first: $first, after: $after) {
    ` + memoryAsOfFields + ` edges { node { ` + callFields + ` } } pageInfo { hasNextPage endCursor }
  }
}`

const callFields = `position tool outcome why arguments result began ended epoch eventIds node`

// outsideCall is a call as the API has it.
type outsideCall struct {
	model.Call
	To unselected `json:"to,omitzero"`
}

type callList struct {
	AsOf  memoryAsOf    `json:"asOf"`
	Calls []outsideCall `json:"calls"`
}

// callOutcomes are the outcomes to choose from.
var callOutcomes = []string{"MADE", "FAILED", "REFUSED", "RUNNING", "UNKNOWN"}

const maxCallsAsked = 100 // at once, because their results can be long

const maxArchivedCalls = 10_000_000 // in one list, which is kept in memory

const meansUnknown = "UNKNOWN: the call may have been made: the server gave no answer or an error such as 500, or the node ended or lost the seat too early; check what the tool has changed before you do the same by hand"

func (c *cli) callListCommand() *cobra.Command {
	var outcome word
	var limit int
	var when period
	var from archiveFlags
	cmd := &cobra.Command{
		Use:   "ls HANDLE",
		Short: "the calls that a seat's agents made, newest first",
		Long: `Lists the calls that reached outside. While the mail that led to a call is open, and for half a
minute after that, the list has the call's arguments and result. For earlier work, it has only
the calls that the seat still remembers, without these details.

With --since or --until, the list comes from the record of turns, which reaches back for
retention.turns. It names approvers and also has calls that only read. A call without a record,
such as one whose node died, is added from the seat's memory, without its approver.
If no holder answers, the command warns, and "memoryRead" is false in JSON.

With --archive and --key, it comes from an archive and needs no node. It has each attested
call with its approval, and the arguments that archive.keep names. The command warns of each
time that the archive does not cover; "gaps" has these in JSON. If the archive is damaged, it
lists the calls that it could verify, and exits with 1.

UNKNOWN means that the call may have been made: the server gave no answer or an error such
as 500, or the node ended or lost the seat before it could record the result. An agent that
tries the same work again learns about this call.`,
		Example: "  tenure call ls writer\n  tenure call ls writer --outcome unknown\n  tenure call ls writer -o jsonl | jq .result\n" +
			"  tenure call ls support --since 2h\n  tenure call ls support --since 2026-03-01 --until 2026-04-01 --archive evidence --key archive.key.pub",
		Args: oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(from.check(cmd), when.check()); err != nil {
				return err
			}
			if from.given() {
				return c.listArchivedCalls(cmd, &from, evidence.CallQuery{Seat: args[0], Since: when.since.at, Until: when.until.at, Outcome: outcome.value, Limit: limit})
			}

			if err := checkLimit(limit, maxPage); err != nil {
				return err
			}
			variables := map[string]any{"handle": args[0]}
			if outcome.value != "" {
				variables["outcomes"] = []string{outcome.value}
			}
			if when.given() {
				return c.listPastCalls(cmd, variables, when, limit)
			}

			return c.listCalls(cmd, variables, limit)
		},
	}

	outcome.words = callOutcomes
	cmd.Flags().Var(&outcome, "outcome", "only calls with this outcome: "+outcome.choices())
	cmd.Flags().IntVar(&limit, "limit", 50, "how many at most")
	complete(cmd, "outcome", callOutcomes)
	when.add(cmd, "calls made")
	from.add(cmd)

	return cmd
}

func (c *cli) listCalls(cmd *cobra.Command, variables map[string]any, limit int) error {
	l := callList{Calls: []outsideCall{}}
	for more := true; more && len(l.Calls) < limit; {
		variables["first"] = min(maxCallsAsked, limit-len(l.Calls))
		got, err := askNode[struct{ Calls memoryPage[outsideCall] }](c, cmd, callsQuery, variables)
		if err != nil {
			return err
		}
		l.AsOf, more = got.Calls.AsOf, got.Calls.PageInfo.HasNextPage
		l.Calls = append(l.Calls, got.Calls.Nodes()...)
		if more {
			variables["after"] = *got.Calls.PageInfo.EndCursor
			if len(l.Calls) >= limit {
				warn(cmd, moreToShow)
			}
		}
	}
	for _, call := range l.Calls {
		if call.Outcome == model.CallOutcomeUnknown {
			warn(cmd, meansUnknown)
			break
		}
	}
	return c.writeMemory(cmd, l.AsOf, listing[outsideCall]{
		whole: l, items: l.Calls,
		header: []string{"BEGAN", "TOOL", "OUTCOME", "TOOK", "EPOCH", "MAIL", "SAYS"},
		row: func(call outsideCall) []string {
			return []string{ago(call.Began, c.now()), display.Text(call.Tool), cell(call.Outcome), call.took(), cell(call.Epoch), list(call.EventIds), call.brief()}
		},
	})
}

func (c outsideCall) took() string {
	switch {
	case c.Outcome == model.CallOutcomeRunning:
		return none
	case c.Began == nil || c.Ended == nil:
		return unknown
	}
	return human(max(c.Ended.Sub(*c.Began), 0))
}

// brief is what the tool was called with, and why it failed.
func (c outsideCall) brief() string { return briefCall(c.Arguments, c.Why) }

func briefCall(arguments []byte, why *string) string {
	var says []string
	if len(arguments) > 0 && string(arguments) != "null" {
		says = append(says, brief(string(arguments)))
	}
	if why != nil {
		says = append(says, brief(*why))
	}
	if len(says) == 0 {
		return none
	}
	return strings.Join(says, ": ")
}
