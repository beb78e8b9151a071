package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

const usageQuery = `query($handle: ID, $window: UsageWindow, $at: Time) {
  usage(handle: $handle, window: $window, at: $at) {
    handle from until timezone tokens inputTokens cachedTokens outputTokens usd turns unpricedTokens unreported caps { tokens usd turns } exhausted
    reflection { tokens usd unpricedTokens unreported }
  }
  fleet { limitsReached { seats why } }
}`

// apiUsage is model.Usage with its nulls, which the generated type omits.
type apiUsage struct {
	Handle     *string   `json:"handle"`
	From       time.Time `json:"from"`
	Until      time.Time `json:"until"`
	Tokens     int64     `json:"tokens"`
	Input      int64     `json:"inputTokens"`
	Cached     int64     `json:"cachedTokens"`
	Output     int64     `json:"outputTokens"`
	USD        float64   `json:"usd"`
	Turns      int64     `json:"turns"`
	Unpriced   int64     `json:"unpricedTokens"`
	Unreported int64     `json:"unreported"`
	Caps       struct {
		Tokens *float64 `json:"tokens"`
		USD    *float64 `json:"usd"`
		Turns  *float64 `json:"turns"`
	} `json:"caps"`
	Exhausted bool `json:"exhausted"`
	// Reflection is nil if it is not known.
	Reflection *model.ReflectionUsage `json:"reflection"`
}

type usageAnswer struct {
	Usage []struct {
		apiUsage
		Timezone string
	}
	Fleet struct{ LimitsReached []model.LimitReached }
}

func (a usageAnswer) zone() *time.Location {
	return company.Company{Timezone: a.Usage[0].Timezone}.Location()
}

func (c *cli) usageCommand() *cobra.Command {
	var window, at string
	cmd := &cobra.Command{
		Use:        "usage [HANDLE]",
		SuggestFor: []string{"cost", "costs", "budget", "spend", "tokens"},
		Short:      "tokens, dollars and turns of the company and its seats, with their caps",
		Long: `Shows what the company and each seat, or only HANDLE, used today, this week or this month,
by the company's time zone. Usage is kept for 100 days. The caps are those in force now.

Dollars are an estimate. UNPRICED tokens have no known cost, and UNREPORTED attempts have no
final figures, or are still running. With either, the true cost may differ, which a +
after the dollars shows.

REFLECTION is the part of the tokens and dollars that seats spent on learning from their turns.`,
		Example: "  tenure usage\n  tenure usage support --window month\n  tenure usage --at yesterday -o jsonl",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return oneHandle(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			w := strings.ToUpper(window)
			if w != "DAY" && w != "WEEK" && w != "MONTH" {
				return exitcode.Usagef("--window: %q is not a window; write day, week or month", window)
			}
			if _, err := units.PastTime(at, c.now()); err != nil && cmd.Flags().Changed("at") {
				return exitcode.Usagef("--at: %w", err)
			}
			variables := map[string]any{"window": w}
			if len(args) > 0 {
				if err := validName(args[0]); err != nil {
					return err
				}
				variables["handle"] = args[0]
			}
			if at != "" {
				today, err := c.askUsage(cmd, nil) // a date means that day in the company's zone
				if err != nil {
					return err
				}
				if variables["at"], err = units.PastTime(at, c.now().In(today.zone())); err != nil {
					return exitcode.Usagef("--at: %w", err)
				}
			}
			got, err := c.askUsage(cmd, variables)
			if err != nil {
				return err
			}
			return c.writeUsage(cmd, got)
		},
	}
	cmd.Flags().StringVar(&window, "window", "day", "day, week or month")
	cmd.Flags().StringVar(&at, "at", "", "a time in the window, such as 2026-03-01 or yesterday; without it, now")
	return cmd
}

func (c *cli) askUsage(cmd *cobra.Command, variables map[string]any) (usageAnswer, error) {
	got, err := askNode[usageAnswer](c, cmd, usageQuery, variables)
	if forbidden(err) { // a caller who is limited to some seats does not see the fleet
		query, _, _ := strings.Cut(usageQuery, "  fleet {")
		if got, err = askNode[usageAnswer](c, cmd, query+"}", variables); err == nil && len(got.Usage) == 0 {
			err = errors.New("none of your seats has used anything in that window")
		}
	}
	if told, is := errors.AsType[*client.APIError](err); is && told.Extensions.Code == "BEFORE_HISTORY" {
		err = fmt.Errorf("%w (BEFORE_HISTORY); choose a later --at", err)
	}
	if err == nil && len(got.Usage) == 0 {
		err = errors.New("the node answered without any usage")
	}
	return got, err
}

func (c *cli) writeUsage(cmd *cobra.Command, got usageAnswer) error {
	items := make([]apiUsage, len(got.Usage))
	for i, u := range got.Usage {
		items[i] = u.apiUsage
	}
	out := c.output(cmd)
	err := listing[apiUsage]{
		whole: map[string]any{"usage": items}, items: items, row: apiUsage.row,
		header: []string{"SEAT", "TOKENS", "INPUT", "CACHED", "OUTPUT", "USD", "TURNS", "UNPRICED", "UNREPORTED", "REFLECTION"},
	}.write(out)
	if err != nil || out.format != formatText {
		return err
	}
	const layout = "2006-01-02 15:04"
	zone := got.zone()
	fmt.Fprintf(cmd.ErrOrStderr(), "from %s until %s, %s\n", items[0].From.In(zone).Format(layout), items[0].Until.In(zone).Format(layout), zone)
	for _, l := range got.Fleet.LimitsReached { // also those of other windows
		fmt.Fprintln(cmd.ErrOrStderr(), "now:", display.Line(l.Why))
	}
	return nil
}

// dollarsCell shows an estimate of cost. incomplete says that the true cost may differ.
func dollarsCell(usd float64, incomplete bool) string {
	dollars := fmt.Sprintf("%.2f", usd)
	if usd > 0 && usd < 0.1 {
		dollars = strconv.FormatFloat(usd, 'f', -1, 64)
	}

	switch {
	case !incomplete:
		return dollars
	case usd == 0:
		return unknown
	}

	return dollars + "+"
}

func reflectionCell(r *model.ReflectionUsage) string {
	switch {
	case r == nil:
		return unknown
	case r.Usd > 0:
		return fmt.Sprintf("%d tokens, $%s", r.Tokens, dollarsCell(r.Usd, r.UnpricedTokens+r.Unreported > 0))
	case r.Unreported > 0:
		return fmt.Sprintf("%d+ tokens", r.Tokens)
	}
	return fmt.Sprintf("%d tokens", r.Tokens)
}

func (u apiUsage) row() []string {
	seat := "(company)"
	if u.Handle != nil {
		seat = display.Text(*u.Handle)
	}
	dollars := dollarsCell(u.USD, u.Unpriced+u.Unreported > 0)
	of := func(used any, limit *float64) string {
		if limit == nil {
			return fmt.Sprint(used)
		}
		return fmt.Sprint(used, " of ", strconv.FormatFloat(*limit, 'f', -1, 64))
	}
	return []string{
		seat, of(u.Tokens, u.Caps.Tokens), fmt.Sprint(u.Input), fmt.Sprint(u.Cached), fmt.Sprint(u.Output),
		of(dollars, u.Caps.USD), of(u.Turns, u.Caps.Turns), fmt.Sprint(u.Unpriced), fmt.Sprint(u.Unreported), reflectionCell(u.Reflection),
	}
}

// budgetRows shows on a seat's card why a cap keeps it waiting, if one does.
func budgetRows(wait *string) [][]string {
	if wait == nil {
		return nil
	}
	return [][]string{{"budget", display.Line(*wait)}}
}

func limitRows(reached []model.LimitReached) (rows [][]string) {
	for _, l := range reached {
		rows = append(rows, []string{"limit", display.Line(l.Why)})
	}
	return rows
}
