package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/plain"
)

const whoQuery = `query($handle: ID!, $at: PointInTime!) { ` + asOfFields + ` tenure: holderAt(handle: $handle, at: $at) { ` + tenureFields + ` } seat(handle: $handle) { handle } }`

// whoNowQuery names no time: the caller's clock may differ from the broker's, whose stamps decide.
const whoNowQuery = `query($handle: ID!) { ` + asOfFields + ` seat(handle: $handle) { tenures(first: 1) { edges { node { ` + tenureFields + ` } } } } }`

type heldThen struct {
	AsOf   asOf       `json:"asOf"`
	Tenure *apiTenure `json:"tenure"` // nil: no node held the seat
	Seat   *struct {
		Handle  string                 `json:"handle"`
		Tenures client.Page[apiTenure] `json:"tenures"` // the newest, if no time was given
	} `json:"seat,omitempty"` // nil: there has never been one
}

func (c *cli) seatWhoCommand() *cobra.Command {
	var at moment
	var file string
	cmd := &cobra.Command{
		Use:   "who HANDLE",
		Short: "which node held a seat at a given time",
		Long: `Says which node held a seat at the time --at, and by which events. The order of the log
decides, not a clock: a time means the last event that the broker had stored by then.
Without --at, the command says who holds the seat now. With --file, the answer comes from an
export and needs no node; "now" is then the end of the export.`,
		Example: "  tenure seat who writer\n  tenure seat who writer --at 2026-03-01T09:00:00Z\n  tenure seat who writer --at 5m\n  tenure seat who writer --at 168\n  tenure seat who writer --at 168 --file history.jsonl",
		Args:    oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := validName(args[0]); err != nil {
				return err
			}
			return c.nodeOrExport(cmd, file, func(ctx context.Context, cl *client.Client) error {
				got, err := whoHeld(ctx, cl, args[0], &at)
				if err != nil {
					return err
				}
				return c.writeWho(cmd, args[0], at.String(), got)
			})
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "answer from this export, - for stdin, instead of a live node")
	at.explain(cmd)
	cmd.Flags().Var(&at, "at", "a time, how long ago (5m), or the position of an event of FLEET")
	return cmd
}

// whoHeld asks who held the seat. Without a time it asks for the present, and sets at to the position
// that the answer is of.
func whoHeld(ctx context.Context, cl *client.Client, handle string, at *moment) (heldThen, error) {
	variables := map[string]any{"handle": handle}
	if at.value != nil {
		at.into(variables)
		return ask[heldThen](ctx, cl, whoQuery, variables)
	}
	got, err := ask[heldThen](ctx, cl, whoNowQuery, variables)
	if err != nil || got.Seat == nil {
		return got, err
	}
	at.value = map[string]any{"position": got.AsOf.Position}
	if newest := got.Seat.Tenures.Edges; len(newest) > 0 && newest[0].Node.EndedPosition == nil {
		got.Tenure = &newest[0].Node
	}
	return got, nil
}

func (c *cli) writeWho(cmd *cobra.Command, handle, at string, got heldThen) error {
	if got.Seat == nil {
		return neverSeat(handle, got.AsOf, c.now())
	}
	got.Seat = nil // the output does not repeat it
	out := c.output(cmd)
	if out.format != formatText {
		return out.json(got)
	}
	rows := [][]string{{"seat", plain.Text(handle)}, {"at", at}, {"node", none}}
	if t := got.Tenure; t != nil {
		event := func(position model.Position, when time.Time) string {
			return fmt.Sprintf("by event %d, at %s", position, when.UTC().Format(time.RFC3339Nano))
		}
		rows = append(rows[:2], []string{"node", plain.Text(t.NodeID)}, []string{"epoch", cell(t.Epoch)}, []string{"claimed", event(t.ClaimedPosition, t.ClaimedAt)})
		if t.EndedAt != nil && t.EndedPosition != nil {
			rows = append(rows, []string{"ended", event(*t.EndedPosition, *t.EndedAt)})
		} else {
			rows = append(rows, []string{"ended", "not yet"})
		}
	}
	if err := out.table(nil, rows); err != nil {
		return err
	}
	c.standing(cmd, got.AsOf)
	return nil
}
