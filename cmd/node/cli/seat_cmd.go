package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

func (c *cli) seatCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "seat",
		Short: "seats of the company: see who holds them; stop, pause and move them",
		Long: `A seat is a role in the company, with a mailbox and an agent. At any moment, one node or
none holds it. Each such period is a tenure, and has a number, its epoch.`,
		Example: "  tenure seat ls --state UNOWNED\n  tenure seat show writer\n  tenure seat stop writer",
	}, c.seatListCommand(), c.seatShowCommand(), c.seatExplainCommand(), c.seatWhoCommand(), c.seatLogsCommand(), c.seatMoveCommand(), c.seatReleaseCommand(),
		c.seatFenceCommand(), c.seatStopCommand(), c.seatPauseCommand(), c.seatResumeCommand())
}

const maxPage = client.MaxPage

type seatList struct {
	AsOf  asOf      `json:"asOf"`
	Seats []apiSeat `json:"seats"`
}

// seatStates are the states to filter by.
var seatStates = []string{"HELD", "ESTABLISHING", "RELEASING", "UNPROVEN", "UNOWNED", "UNPLACEABLE", "REMOVED", "UNKNOWN"}

func (c *cli) seatListCommand() *cobra.Command {
	var state word
	var node, prefix string
	var failing bool
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "all seats, or those of a state, a node or a prefix",
		Long: `Lists all seats by handle, also those that the company has removed. NODE and EPOCH show the
current tenure according to the event log. So a holder that died is listed until the seat is
claimed again; look at STATE to see whether the seat is really held. A seat is working while
a turn runs. LAST ERROR says why the newest turn failed, and when the seat tries that mail
again. It is shown until a turn completes. "tenure seat show" has the whole error.

TURNS shows how many turns are running, and how many may run at once. WAITING counts the
conversations that have mail due but no running turn, and shows the longest wait among them.
A + means that there may be more such conversations. Both columns are unknown if the holder
does not answer.`,
		Example: "  tenure seat ls\n  tenure seat ls --state UNOWNED\n  tenure seat ls --failing\n  tenure seat ls --node node-1 -o jsonl\n  tenure seat ls --prefix sales-",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			filter := map[string]any{}
			for name, value := range map[string]string{"state": state.value, "node": node, "handlePrefix": prefix} {
				if value != "" {
					filter[name] = value
				}
			}
			if failing {
				filter["failing"] = true
			}
			return c.listSeats(cmd, filter)
		},
	}
	state.words = seatStates
	cmd.Flags().Var(&state, "state", "only seats in this state: "+state.choices())
	cmd.Flags().StringVar(&node, "node", "", "only seats that this node holds")
	cmd.Flags().StringVar(&prefix, "prefix", "", "only seats whose handle begins with this")
	cmd.Flags().BoolVar(&failing, "failing", false, "only seats that could not be started, or whose newest turn failed")
	complete(cmd, "state", seatStates)
	return cmd
}

func (c *cli) listSeats(cmd *cobra.Command, filter map[string]any) error {
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	out := c.output(cmd)
	all := seatList{Seats: []apiSeat{}}
	first, last, err := cl.SeatsWithLoad(cmd.Context(), filter, func(page []apiSeat) error {
		if out.format != formatJSONL {
			all.Seats = append(all.Seats, page...)
			return nil
		}
		for _, s := range page {
			if err := out.json(s); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	all.AsOf = last
	switch out.format {
	case formatJSON:
		err = out.json(all)
	case formatText:
		err = c.seatTable(out, all.Seats)
	case formatJSONL: // written page by page
	}
	if err != nil {
		return err
	}
	if first.Position != last.Position {
		cl.Warn(fmt.Sprintf("the log moved from position %s to %s while the list was read; if a seat changed hands meanwhile, the list may show either holder", display.Text(first.Position), display.Text(last.Position)))
	}
	c.standing(cmd, last)
	if id, asked := filter["node"].(string); asked && len(all.Seats) == 0 && out.format != formatJSONL {
		return c.warnOfUnknownNode(cmd.Context(), cl, id)
	}
	return nil
}

// warnOfUnknownNode tells an empty list from one of a node that there is not.
func (c *cli) warnOfUnknownNode(ctx context.Context, cl *client.Client, id string) error {
	got, err := ask[struct{ Node *struct{ ID string } }](ctx, cl, `query($id: ID!) { node(id: $id) { id } }`, map[string]any{"id": id})
	if err == nil && got.Node == nil {
		cl.Warn(fmt.Sprintf("the fleet has never had a node %q; `tenure node ls` lists its nodes", id))
	}
	return err
}

// condition is the state, whether a turn runs, whether a person holds the seat's mail (H3), and
// whether its node is silent.
func condition(s apiSeat, now time.Time) string {
	text := s.State
	if working(s) {
		text += ", working"
	}
	if s.Paused {
		text += ", paused"
	}
	if s.Silence != nil {
		text += ", node silent, moves " + soon(s.Silence.Moves, now)
	}
	return text
}

// working says whether a turn is known to run. Of a holder that lapsed the log does not tell.
func working(s apiSeat) bool {
	return s.Working != nil && *s.Working && (s.State == "HELD" || s.State == "RELEASING")
}

// seatError says why nothing runs the seat, else why its newest turn failed.
func seatError(s apiSeat, now time.Time) string {
	if s.Start != nil {
		return "could not be started: " + display.Line(events.Shorten(*s.Start, maxErrorCell))
	}
	return errorCell(s.Error, now)
}

func (c *cli) seatTable(out output, seats []apiSeat) error {
	rows := make([][]string, len(seats))
	for i, s := range seats {
		rows[i] = []string{
			display.Text(s.Handle), condition(s, c.now()), holder(s), given(s.Epoch), ofHolder(s, c.since(s.Since)),
			ofHolder(s, func() string { return turnsCell(s.Load) }), ofHolder(s, func() string { return waitingCell(s.Load) }), given(s.Title), seatError(s, c.now()),
		}
	}
	return out.table([]string{"SEAT", "STATE", "NODE", "EPOCH", "SINCE", "TURNS", "WAITING", "TITLE", "LAST ERROR"}, rows)
}
