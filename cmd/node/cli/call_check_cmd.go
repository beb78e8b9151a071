package cli

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const (
	callCheckFields = `verdict rule reason argumentsText totals { counted adds limit until } holderAnswered`
	callCheckQuery  = `query($handle: ID!, $tool: String!, $arguments: String!, $requester: RequesterInput) {
  checkCall(handle: $handle, tool: $tool, arguments: $arguments, requester: $requester) { ` + callCheckFields + ` }
}`
)

func (c *cli) callCheckCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check HANDLE TOOL",
		Short: "what a seat's rules would do with a call",
		Long: `Says what the seat's rules, bind and approve would do now if its agent made this call:
ALLOW, REQUIRE_APPROVAL, DENY or NOT_OFFERED. It makes no call, and adds nothing to the
rules' totals. The exit code is 0 whatever the verdict.

Only the seat's holder knows its totals and tools. If no holder answers, a verdict that
depends on a total is UNKNOWN. Without --user, the requester is not verified.`,
		Example: `  tenure call check support shop__refund --user 42
  tenure call check support shop__refund --args '{"amount":120}' --user 42
  tenure call check support shop__order --user 42 --issuer token:shop -o json | jq -r .verdict`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 2 {
				return exitcode.Usagef("expected a seat and a tool, got %s; usage: %s", display.Count(len(args), "argument"), usage(cmd))
			}
			return validName(args[0])
		},
	}
	flags := cmd.Flags()
	arguments := flags.String("args", "{}", "the agent's arguments, as a JSON object")
	who := map[string]*string{
		"user":    flags.String("user", "", "the requester's verified id"),
		"issuer":  flags.String("issuer", "", "who verified the user's id: web:SEAT or token:NAME; by default the seat's own web chat"),
		"sender":  flags.String("sender", "", "who the mail says it is from"),
		"channel": flags.String("channel", "", "the channel through which the mail came, such as web or email"),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		requester := map[string]string{}
		for field, value := range who {
			if *value != "" {
				requester[field] = *value
			}
		}
		variables := map[string]any{"handle": args[0], "tool": args[1], "arguments": *arguments, "requester": requester}
		got, err := askNode[struct{ CheckCall model.CallCheck }](c, cmd, callCheckQuery, variables)
		if err != nil {
			return err
		}
		if !got.CheckCall.HolderAnswered {
			warn(cmd, "no holder of the seat answered, so its totals are unknown, and so is whether it has this tool")
		}
		if rule := got.CheckCall.Rule; rule != nil && *rule == "bind" {
			warn(cmd, "bind takes the requester from --user and the other flags; an --issuer other than the seat's web chat must be in the role's issuers")
		}
		return c.output(cmd).callCheck(got.CheckCall)
	}
	return cmd
}

func (o output) callCheck(check model.CallCheck) error {
	if o.format != formatText {
		return o.json(check)
	}
	rows := [][]string{{"verdict", display.Text(string(check.Verdict))}}
	if check.Rule != nil {
		rows = append(rows, []string{"rule", printableLine(*check.Rule)})
	}
	if check.Reason != nil {
		rows = append(rows, []string{"reason", printableLine(*check.Reason)})
	}
	rows = append(rows, []string{"arguments", printableLine(check.ArgumentsText)})
	number := func(n float64) string { return strconv.FormatFloat(n, 'f', -1, 64) }
	for _, t := range check.Totals {
		counted := "an unknown part"
		if t.Counted != nil {
			counted = number(*t.Counted)
		}
		rows = append(rows, []string{"total", fmt.Sprintf("%s of %s is used until %s, and the call would add %s", counted, number(t.Limit), wallTime(&t.Until), number(t.Adds))})
	}
	return o.table(nil, rows)
}
