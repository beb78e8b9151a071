package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

const recentTenures = 5

const seatQuery = `query($handle: ID!, $tenures: Int) {
  ` + asOfFields + `
  seat(handle: $handle) {
    ` + client.SeatFields + ` ` + client.LoadFields + ` expiresAt preferred paused pause { ` + pauseFields + ` } unprovenSeconds unprovenWhy unknownCalls budgetWait handoff { id step to }
    withheldTools { tool argument } load { runningTurns repositoryNote }
    tenures(first: $tenures) { edges { node { ` + tenureFields + ` } } pageInfo { hasNextPage endCursor } }
  }
}`

type shownSeat struct {
	AsOf asOf           `json:"asOf"`
	Seat *apiSeatInFull `json:"seat"`
}

func (c *cli) seatShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:        "show HANDLE",
		SuggestFor: []string{"status", "info", "get", "describe", "inspect"},
		Short:      "one seat: holder, why its last turn failed, and its last tenures",
		Long: fmt.Sprintf(`Shows who holds a seat, the epoch, when the lease ends without a renewal, and how each
of the last %d tenures ended. LAPSED means that the holder died or stopped renewing,
and that another claim ended its tenure.

The last error says why the newest turn failed, and is shown until a turn completes. If the
error is long, only its beginning and end are kept. A tool that is shown as withheld is not
offered to the agent, because the role's bind names an argument that the tool does not have.`, recentTenures),
		Example: "  tenure seat show writer\n  tenure seat show writer -o json | jq -r .seat.epoch",
		Args:    oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			got, err := askNode[shownSeat](c, cmd, seatQuery, map[string]any{"handle": args[0], "tenures": recentTenures})
			if err != nil {
				return err
			}
			if got.Seat == nil {
				return neverSeat(args[0], got.AsOf, c.now())
			}
			out := c.output(cmd)
			if out.format != formatText {
				return out.json(got)
			}
			if err := c.seatCard(out, *got.Seat); err != nil {
				return err
			}
			c.standing(cmd, got.AsOf)
			return nil
		},
	}
}

func (c *cli) seatCard(out output, s apiSeatInFull) error {
	agent := none
	if s.AgentID != "" {
		agent = display.Text(s.AgentID)
	}
	state := s.State
	if working(s.apiSeat) {
		state += ", working; `tenure seat logs " + display.Text(s.Handle) + "` shows what its agent writes"
	}
	rows := [][]string{
		{"seat", display.Text(s.Handle)},
		{"title", given(s.Title)},
		{"agent", agent},
		{"state", state},
		{"node", holder(s.apiSeat)},
		{"owner", given(s.Owner)},
		{"epoch", given(s.Epoch)},
		{"since", ofHolder(s.apiSeat, c.since(s.Since))},
		{"expires", ofHolder(s.apiSeat, func() string { return until(s.ExpiresAt, c.now()) })},
		{"preferred", given(s.Preferred)},
	}
	if s.Silence != nil {
		rows = append(rows, []string{"its node", silent(*s.Silence, c.now()) + ", the seat moves " + soon(s.Silence.Moves, c.now()) + " unless it renews"})
	}
	if p := s.Pause; p != nil {
		rows = append(rows, p.row(c.now()))
	}
	if s.Start != nil {
		rows = append(rows, []string{"start error", display.Line(*s.Start)})
	}
	if s.Owner != nil {
		rows = append(rows, loadRows(s.Load)...)
	}
	rows = append(rows, budgetRows(s.BudgetWait)...)
	rows = append(rows, errorRows(s.Error, s.Paused, c.now())...)
	if n := s.UnknownCalls; n == nil || *n > 0 {
		calls := "not known: no node that holds the seat answered"
		if n != nil {
			calls = known(n) + "; `tenure call ls " + display.Text(s.Handle) + " --outcome unknown` lists what its agents may have done"
		}
		rows = append(rows, []string{"unknown calls", calls})
	}
	rows = append(rows, withheldRows(s.WithheldTools)...)
	if s.UnprovenSeconds != nil {
		unproven := human(time.Duration(*s.UnprovenSeconds) * time.Second)
		if s.UnprovenWhy != nil { // an old export does not say
			unproven += ": " + display.Text(*s.UnprovenWhy)
		}
		rows = append(rows, []string{"unproven", unproven})
	}
	if h := s.Handoff; h != nil {
		rows = append(rows, []string{"on its way", fmt.Sprintf("to %s (%s, %s)", given(h.To), display.Text(h.ID), display.Text(h.Step))})
	}
	err := out.table(nil, rows)
	if err != nil || len(s.Tenures.Edges) == 0 {
		return err
	}
	if _, err := fmt.Fprintln(out.w); err != nil {
		return err
	}
	return c.tenureTable(out, s.Tenures)
}

func withheldRows(tools []model.WithheldTool) (rows [][]string) {
	if tools == nil {
		return [][]string{{"withheld", "not known: no node that holds the seat answered"}}
	}
	for _, t := range tools {
		rows = append(rows, []string{"withheld", display.Text(t.Tool) + ", which lacks the bound argument " + display.Text(t.Argument)})
	}
	return rows
}

func (c *cli) tenureTable(out output, tenures tenureList) error {
	var rows [][]string
	for _, e := range tenures.Edges {
		t := e.Node
		end, length := "in force", none
		if t.End != nil {
			end, length = string(*t.End), unknown
			if t.EndedAt != nil {
				length = human(max(t.EndedAt.Sub(t.ClaimedAt), 0)) // broker times: for people
			}
		}
		reason := none
		if t.Reason != nil {
			reason = display.Line(events.Shorten(*t.Reason, maxErrorCell))
		}
		rows = append(rows, []string{
			cell(t.Epoch), display.Text(t.Owner), ago(&t.ClaimedAt, c.now()), cell(t.ClaimedPosition),
			end, length, given(t.EndedPosition), reason,
		})
	}
	return out.table([]string{"EPOCH", "OWNER", "CLAIMED", "POSITION", "END", "LASTED", "POSITION", "REASON"}, rows)
}

func neverSeat(handle string, asOf asOf, now time.Time) error {
	return fmt.Errorf("there has never been a seat %q (%s); `tenure seat ls` lists the seats", handle, sentence(asOf, now))
}
