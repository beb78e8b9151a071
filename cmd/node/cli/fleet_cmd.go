package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

type apiFleet struct {
	AsOf      asOf         `json:"asOf"`
	Nodes     []loadedNode `json:"nodes"`
	SeatCount int          `json:"seatCount"`
	HeldCount int          `json:"heldCount"`
	LeaseTTL  string       `json:"leaseTtl"`
	Level     int          `json:"level"`
	// Unplaceable is nil while nobody can tell.
	Unplaceable []string `json:"unplaceable"`
	// Failing are the first seats whose newest turn failed; nil while nobody can tell.
	Failing []apiSeat `json:"failing"`
	// Alarms is nil while nobody can tell.
	Alarms []model.Alarm `json:"alarms"`
	// LogReplicas is nil if the event log is not replicated.
	LogReplicas *model.LogReplicas `json:"logReplicas,omitempty"`
	// LimitsReached are exhausted caps and stopped loops.
	LimitsReached []model.LimitReached `json:"limitsReached,omitempty"`
	// Load is nil while that of a node is not known.
	Load *client.Load `json:"load"`
	// Sandboxes is nil if no role has placed sandboxes.
	Sandboxes *apiSandboxes `json:"sandboxes,omitempty"`

	fleetEvidence
	// EvidenceUnknown says that the archive or the backup may be left out because it could not be read.
	EvidenceUnknown bool `json:"evidenceUnknown,omitempty"`
}

type loadedNode struct {
	apiNode
	Load *client.Load `json:"load"` // nil: not known
}

const fleetQuery = `query { fleet { ` + asOfFields + ` nodes { ` + nodeFields + ` ` + client.LoadFields + ` } ` + client.LoadFields + ` limitsReached { seats why } logReplicas { wanted current voters votersOnline } seatCount heldCount leaseTtl level ` + alarmFields + ` ` + evidenceFields + ` ` + sandboxFields + ` } }`

// Asked alone: while one node may be alive or not, this part cannot be seen, and
// must not take the rest of the fleet with it.
const unplaceableQuery = `query { fleet { unplaceable } }`

func (c *cli) fleetCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:        "fleet",
		SuggestFor: []string{"status", "ps", "top", "health", "info"},
		Short:      "the fleet in a few lines: nodes, seats, what no node may run",
		Long: `Shows the nodes that are present and how many seats each holds, how many of the
company's seats are held, the seats that no live node may run, and up to 10 seats that
could not be started or whose newest turn failed, with why. REVISION is the company's
revision that the node applies. TURNS and WAITING are the running turns and waiting
conversations of the seats that are held, as in "tenure seat ls". If there are any, it also
shows the age and head of the archive's newest segment, and the age of the newest backup.
ALARM lists the services that keep failing, and the approved calls that went wrong.

If a role has sandbox.placement, it also shows how many jobs are queued, and for each node
its slots, how many are free, and whose sandboxes run in the others.

The answer is as current as the node that you ask: the last line, on stderr, says up to
which position it has read the log. What it does not know is shown as unknown.`,
		Example: "  tenure fleet\n  tenure fleet -o json | jq .heldCount\n  tenure fleet --addr https://node-1.acme.example:8420 --token-file token",
		Args:    noArgs,
		RunE: c.connected(func(cmd *cobra.Command, cl *client.Client, _ []string) error {
			f, err := askFleet(cmd.Context(), cl)
			if err != nil {
				return err
			}
			out := c.output(cmd)
			if out.format != formatText {
				return out.json(f)
			}
			if err := out.fleet(f, c.now()); err != nil {
				return err
			}
			c.standing(cmd, f.AsOf)
			return nil
		}),
	}
	cmd.AddCommand(c.fleetUpgradeCommand(), c.fleetSeenCommand())
	return cmd
}

func askFleet(ctx context.Context, cl *client.Client) (apiFleet, error) {
	whole, unseen, err := askPart[struct{ Fleet apiFleet }](ctx, cl, fleetQuery, nil)
	if err != nil {
		return apiFleet{}, err
	}
	if unseen != nil {
		whole.Fleet.EvidenceUnknown = true
		cl.Warn(unseen.Error())
	}

	part, err := ask[struct{ Fleet apiFleet }](ctx, cl, unplaceableQuery, nil)
	var refused *client.APIError
	switch {
	case err == nil:
		whole.Fleet.Unplaceable = part.Fleet.Unplaceable
	case errors.As(err, &refused) && refused.Extensions.Code == client.CodeUnavailable:
		cl.Warn(err.Error())
	default:
		return apiFleet{}, err
	}
	failing, err := cl.SeatPage(ctx, map[string]any{"failing": true}, maxFailing, nil)
	switch {
	case err == nil:
		whole.Fleet.Failing = failing.Nodes()
	case errors.As(err, &refused) && refused.Extensions.Code == client.CodeUnavailable:
		cl.Warn(err.Error())
	default:
		return apiFleet{}, err
	}
	return whole.Fleet, nil
}

// maxFailing is how many seats that fail are shown with the fleet.
const maxFailing = 10

// counts are how many nodes there are and how many seats they hold. Nodes that are not
// there, or unknown, are told apart, and so is what they hold.
func (f apiFleet) counts() (nodes, seats string) {
	live := len(f.Nodes)
	seats = fmt.Sprintf("%d of %d held", f.HeldCount, f.SeatCount)
	for _, state := range []model.NodeState{model.NodeStateLapsed, model.NodeStateUnknown} {
		n, held := 0, 0
		for _, node := range f.Nodes {
			if node.State == state {
				n++
				if node.SeatsHeld != nil {
					held += *node.SeatsHeld
				}
			}
		}
		live -= n
		if n > 0 {
			nodes += fmt.Sprintf(", %d %s", n, strings.ToLower(string(state)))
		}
		if held > 0 {
			seats += fmt.Sprintf(", %d by %s nodes", held, strings.ToLower(string(state)))
		}
	}
	quiet := 0
	for _, node := range f.Nodes {
		if node.Silence != nil {
			quiet++
		}
	}
	if quiet > 0 {
		nodes = fmt.Sprintf(" (%d silent)", quiet) + nodes
	}
	return fmt.Sprint(live) + nodes, seats
}

func (o output) fleet(f apiFleet, now time.Time) error {
	unplaceable := unknown
	if f.Unplaceable != nil {
		unplaceable = list(f.Unplaceable)
	}
	ttl := humanISO(new(cmp.Or(f.LeaseTTL, unknown)))
	failing := unknown
	switch n := len(f.Failing); {
	case n == maxFailing:
		failing = fmt.Sprintf("%d or more; `tenure seat ls --failing` lists them", n)
	case f.Failing != nil:
		failing = fmt.Sprint(n)
	}

	nodes, seats := f.counts()
	err := o.table(nil, append([][]string{
		{"nodes", nodes},
		{"seats", seats},
		{"turns", turnsCell(f.Load)},
		{"waiting", waitingRow(f.Load)},
		{"failing", failing},
		{"unplaceable", unplaceable},
		{"lease", ttl},
	}, slices.Concat(sandboxRows(f.Sandboxes), f.alarmRows(), channelRows(f.Load), replicaRows(f.LogReplicas), f.levelRows(), f.evidenceRows(), limitRows(f.LimitsReached))...))
	if err != nil || len(f.Nodes) == 0 {
		return err
	}
	if _, err := fmt.Fprintln(o.w); err != nil {
		return err
	}
	rows := make([][]string, len(f.Nodes))
	for i, n := range f.Nodes {
		rows[i] = []string{display.Text(n.ID), n.condition(now), known(n.SeatsHeld), turnsCell(n.Load), waitingCell(n.Load), known(n.CompanyRevision), n.roleList(), n.labelList()}
	}
	err = o.table([]string{"NODE", "STATE", "SEATS", "TURNS", "WAITING", "REVISION", "ROLES", "LABELS"}, rows)

	if err == nil {
		err = o.sandboxHosts(f.Sandboxes)
	}
	if err == nil {
		err = o.alarms(f.Alarms, now)
	}

	if err != nil || len(f.Failing) == 0 {
		return err
	}
	if _, err := fmt.Fprintln(o.w); err != nil {
		return err
	}
	rows = nil
	for _, s := range f.Failing {
		rows = append(rows, []string{display.Text(s.Handle), seatError(s, now)})
	}
	return o.table([]string{"FAILING", "LAST ERROR"}, rows)
}

// standing says on stderr how current an answer is. Data
// that is piped on carries it inside (json), or is told only what to doubt.
func (c *cli) standing(cmd *cobra.Command, a asOf) {
	if c.format == formatText || a.Copy != "CURRENT" {
		fmt.Fprintln(cmd.ErrOrStderr(), sentence(a, c.now()))
	}
}

// since shows the age of a time that may be unknown.
func (c *cli) since(t *time.Time) func() string {
	return func() string { return ago(t, c.now()) }
}
