package cli

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

const holdingQuery = `query($handle: ID!, $at: PointInTime) { ` + asOfFields + ` seat(handle: $handle) { handle }
  holding(handle: $handle, at: $at) {
    certainty why tenure { ` + tenureFields + ` lapse { heldUntil lapsedBy } } restore { backupAt restoredAt position reason }
  }
}`

type heldThen struct {
	AsOf   asOf       `json:"asOf"`
	Tenure *apiTenure `json:"tenure"` // nil: no node held the seat, or a restore lost that time
	Seat   *struct {
		Handle string `json:"handle"`
	} `json:"seat,omitempty"` // nil: there has never been one

	Certainty string       `json:"certainty,omitempty"`
	Why       string       `json:"why,omitempty"`
	Lapse     *model.Lapse `json:"lapse,omitempty"` // of the tenure
	Restore   *lostTime    `json:"restore,omitempty"`

	Chapter *evidence.Chapter `json:"chapter,omitempty"` // nil unless an archive has answered
}

// lostTime is the restore that lost the time asked for.
type lostTime struct {
	BackupAt   time.Time `json:"backupAt"`
	RestoredAt time.Time `json:"restoredAt"`
	Position   string    `json:"position"`
	Reason     *string   `json:"reason"`
}

func (c *cli) seatWhoCommand() *cobra.Command {
	var at moment
	var file string
	var from archiveFlags
	cmd := &cobra.Command{
		Use:   "who HANDLE",
		Short: "which node held a seat at a given time",
		Long: `Says which node held a seat at the time --at, and by which events. The order of the log
decides, not a clock: a time means the last event that the broker had stored by then.
Without --at, the command says who holds the seat now. With --file, the answer comes from an
export and needs no node; "now" is then the end of the export.

Unless the seat was plainly held or free, a line "certainty" says LAPSED, if the lease had
run out, or UNKNOWN, if the node may have been dead or a restore lost that time.

With --archive and --key, the answer comes from the archive's chapter that covers the time.
The command exits with 1 if none does, and needs --chapter if several do. An archive has no
renewals of leases, so it says UNKNOWN more often than a node.`,
		Example: "  tenure seat who writer\n  tenure seat who writer --at 2026-03-01T09:00:00Z\n  tenure seat who writer --at 5m\n  tenure seat who writer --at 168\n  tenure seat who writer --at 168 --file history.jsonl\n" +
			"  tenure seat who writer --at 2026-03-01T09:00:00Z --archive evidence --key archive.key.pub",
		Args: oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(validName(args[0]), from.check(cmd)); err != nil {
				return err
			}
			if from.given() {
				return c.whoInArchive(cmd, &from, args[0], &at)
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
	from.add(cmd)
	from.addChapter(cmd)
	cmd.MarkFlagsMutuallyExclusive("archive", "file")

	return cmd
}

// whoHeld asks who held the seat. Without a time it asks for the present, and sets at to the position
// that the answer is of.
func whoHeld(ctx context.Context, cl *client.Client, handle string, at *moment) (heldThen, error) {
	variables := map[string]any{"handle": handle}
	at.into(variables)
	answer, err := ask[struct {
		heldThen
		Holding struct {
			heldThen
			Tenure *model.Tenure `json:"tenure"` // with its lapse
		}
	}](ctx, cl, holdingQuery, variables)
	if err != nil {
		return heldThen{}, err
	}

	got := answer.Holding.heldThen
	got.AsOf = answer.AsOf
	got.Seat = answer.Seat
	if t := answer.Holding.Tenure; t != nil {
		got.Tenure = &apiTenure{Tenure: *t}
		got.Lapse = t.Lapse
	}
	if at.value == nil {
		at.value = map[string]any{"position": got.AsOf.Position}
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

	rows := [][]string{{"seat", display.Text(handle)}, {"at", at}, {"node", none}}
	if got.Certainty == string(model.CertaintyUnknown) {
		rows[2][1] = unknown
	}
	if t := got.Tenure; t != nil {
		event := func(position model.Position, when time.Time) string {
			return fmt.Sprintf("by event %d, at %s", position, when.UTC().Format(time.RFC3339Nano))
		}
		rows = append(rows[:2], []string{"node", display.Text(t.NodeID)}, []string{"epoch", cell(t.Epoch)}, []string{"claimed", event(t.ClaimedPosition, t.ClaimedAt)})
		if t.EndedAt != nil && t.EndedPosition != nil {
			rows = append(rows, []string{"ended", event(*t.EndedPosition, *t.EndedAt)})
		} else if got.Chapter != nil {
			rows = append(rows, []string{"ended", "not in this chapter"})
		} else {
			rows = append(rows, []string{"ended", "not yet"})
		}
	}
	if err := out.table(nil, append(rows, got.doubts()...)); err != nil {
		return err
	}
	if got.Chapter != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "read", got.Chapter)
	} else {
		c.standing(cmd, got.AsOf)
	}

	return nil
}

// doubts returns the rows that qualify an answer. A seat that was plainly held or free has none.
func (h heldThen) doubts() (rows [][]string) {
	fenced := h.Tenure != nil && h.Tenure.End != nil && *h.Tenure.End == model.TenureEndFenced // its node may have been dead
	plainly := h.Certainty == string(model.CertaintyHeld) && !fenced || h.Certainty == string(model.CertaintyFree)
	if plainly || h.Certainty == "" {
		return nil
	}
	if l := h.Lapse; l != nil {
		rows = append(rows, []string{"held until", "at least " + utc(&l.HeldUntil)}, []string{"lapsed by", utc(l.LapsedBy)})
	}
	if r := h.Restore; r != nil {
		rows = append(rows, []string{"backup", utc(&r.BackupAt)}, []string{"restored", utc(&r.RestoredAt)})
	}
	return append(rows, []string{"certainty", display.Line(h.Certainty + ": " + h.Why)})
}
