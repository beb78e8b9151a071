package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) sagaCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "saga",
		Short: "seats that are moving, and mailboxes that are being deleted",
		Long: `A seat moves to another node in steps, each of which is an event in the log: requested,
warmed, quiesced, flushed, released, claimed, established, completed. No node runs the
seat between quiesced and established. The mailbox of a removed seat is deleted in steps
too: absent for the grace, then marked, runs_ended, purged, completed.`,
		Example: "  tenure saga ls --open",
	}, c.sagaListCommand())
}

const sagaFields = `id kind step handle from to reason by startedAt deadline endedAt outcome cause darkFor`

const sagasQuery = `query($kind: SagaKind, $open: Boolean, $handle: ID, $first: Int) {
  sagas(kind: $kind, open: $open, handle: $handle, first: $first) { ` + asOfFields + ` edges { node { ` + sagaFields + ` } } pageInfo { hasNextPage endCursor } }
}`

type apiSaga struct {
	model.Saga
	FromOwner       unselected `json:"fromOwner,omitzero"`
	ToOwner         unselected `json:"toOwner,omitzero"`
	StartedPosition unselected `json:"startedPosition,omitzero"`
}

// ended is the saga's outcome, with its cause or what holds it.
func (s apiSaga) ended() string {
	outcome := "open"
	if s.Outcome != nil {
		outcome = *s.Outcome
	}
	if s.Cause != nil {
		outcome += " (" + *s.Cause + ")"
	}
	return display.Text(outcome)
}

type sagaList struct {
	AsOf  asOf      `json:"asOf"`
	Sagas []apiSaga `json:"sagas"`
}

func (c *cli) sagaListCommand() *cobra.Command {
	var open bool
	var handle, kind string
	var limit int
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "handoffs and retirements, newest first",
		Long: `Lists handoffs of seats and retirements of mailboxes, newest first: those under way,
and the last one of each seat. DARK is the seat's downtime, by the log's own clock.`,
		Example: "  tenure saga ls\n  tenure saga ls --open\n  tenure saga ls --kind retirement\n  tenure saga ls --seat writer -o json | jq '.sagas[].darkFor'",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkLimit(limit, maxPage); err != nil {
				return err
			}
			variables := map[string]any{"first": limit}
			switch kind {
			case "":
			case "handoff", "retirement":
				variables["kind"] = strings.ToUpper(kind)
			default:
				return exitcode.Usagef("--kind: %q is neither handoff nor retirement", kind)
			}
			if open {
				variables["open"] = true
			}
			if handle != "" {
				variables["handle"] = handle
			}
			return c.listSagas(cmd, variables)
		},
	}
	cmd.Flags().BoolVar(&open, "open", false, "only those still under way")
	cmd.Flags().StringVar(&kind, "kind", "", "only these: handoff or retirement")
	cmd.Flags().StringVar(&handle, "seat", "", "only those of this seat")
	cmd.Flags().IntVar(&limit, "limit", 50, "how many at most")
	return cmd
}

func (c *cli) listSagas(cmd *cobra.Command, variables map[string]any) error {
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	if flag := cmd.Flag("seat"); flag != nil {
		warnOfUnknownSeats(cmd.Context(), cl, flag.Value.String())
	}
	got, err := ask[struct{ Sagas client.Page[apiSaga] }](cmd.Context(), cl, sagasQuery, variables)
	if err != nil {
		return err
	}
	if err := c.writeSagas(cmd, sagaList{got.Sagas.AsOf, got.Sagas.Nodes()}); err != nil {
		return err
	}
	if got.Sagas.PageInfo.HasNextPage {
		cl.Warn("there are older ones; show more with --limit")
	}
	return nil
}

func (c *cli) writeSagas(cmd *cobra.Command, l sagaList) error {
	return writeAsOf(c, cmd, listing[apiSaga]{
		whole: l, items: l.Sagas,
		header: []string{"SAGA", "FROM", "TO", "REASON", "STEP", "OUTCOME", "DARK", "STARTED", "BY"},
		row: func(s apiSaga) []string {
			return []string{
				display.Text(s.ID), given(s.From), given(s.To), given(s.Reason), display.Text(s.Step), s.ended(), lasted(s.DarkFor),
				ago(&s.StartedAt, c.now()), given(s.By),
			}
		},
	}, l.AsOf)
}
