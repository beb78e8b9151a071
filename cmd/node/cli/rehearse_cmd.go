package cli

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	estimateFields     = `inputTokens cachedTokens outputTokens usd`
	rehearsedRunFields = `reply calls { tool argumentsText fate rule } ` + stepUsageFields
	rehearsalFields    = `state why message before { ` + rehearsedRunFields + ` } after { ` + rehearsedRunFields + ` } sameCalls approximate`

	rehearsalPlanQuery = `query($handle: ID!, $draft: Draft, $last: Int, $conversation: String, $flagged: Boolean) {
		rehearsalPlan(handle: $handle, draft: $draft, last: $last, conversation: $conversation, flagged: $flagged) {
			problems { ` + problemFields + ` } turns { eventId conversation at skipped } estimate { ` + estimateFields + ` } parallel } }`
	rehearseTurnMutation = `mutation($handle: ID!, $eventId: ID!, $draft: Draft, $liveReads: Boolean, $id: ID!) {
		rehearseTurn(handle: $handle, eventId: $eventId, draft: $draft, liveReads: $liveReads, id: $id) { ` + rehearsalFields + ` } }`
)

// holderAwaited is for how long a turn waits for its seat to have a holder again. A failover takes less.
const holderAwaited = 2 * time.Minute

// rehearsing is one run of rehearse on past turns.
type rehearsing struct {
	handle, file, conversation string
	last                       int
	flagged, liveReads         bool
	dryRun, full               bool

	node  *client.Client
	draft map[string]any // nil for the company in force
}

func (c *cli) rehearseCommand() *cobra.Command {
	var r rehearsing
	var p playing
	cmd := &cobra.Command{
		Use:   "rehearse SEAT",
		Short: "try a change on past turns, or on a file of cases, and apply nothing",
		Long: `Runs past turns of a model seat again under a draft of the company, and shows what would
differ. Calls get the results that the turn recorded, so no tool is called and nothing is
sent to a customer. The model's tokens count against the seat's budget. It exits with 1 if a
turn could not be rehearsed because of an error or a cap; turns that differ are not an
error.

With --cases it plays the conversations of a file instead. That needs no fleet, and exits
with 1 if a case fails. For a program with model_provider, the file has recorded turns, which
"tenure turn show -o case" writes. The program runs against them, and no model is asked.`,
		Example: `  tenure rehearse support --company company.yaml
  tenure rehearse support --company draft.yaml --flagged --full
  tenure rehearse support --company company.yaml --cases cases.yaml --repeat 5`,
		Args: oneArg("seat"),
	}
	flags := cmd.Flags()
	flags.StringVar(&r.file, "company", "", "the draft: a company `file`, or - for stdin")
	flags.IntVar(&r.last, "last", 20, "how many of the newest turns")
	flags.StringVar(&r.conversation, "conversation", "", "only turns of this conversation")
	flags.BoolVar(&r.flagged, "flagged", false, "only turns whose reply was rated as bad, or has a note")
	flags.BoolVar(&r.liveReads, "live-reads", false, "call tools that only read, where the turn has no result for a call")
	flags.BoolVar(&r.dryRun, "dry-run", false, "list the turns and say what they would cost together, and ask no model")
	flags.BoolVar(&r.full, "full", false, "also print each message and both replies in full")
	p.addFlags(flags)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r.handle = args[0]
		switch withCases, err := p.chosen(cmd.Flags()); {
		case err != nil:
			return err
		case withCases:
			return p.run(c, cmd, r)
		}
		return r.run(c, cmd)
	}
	return cmd
}

func (r *rehearsing) run(c *cli, cmd *cobra.Command) error {
	if r.last < 1 || r.last > rehearsal.MaxTurns {
		return exitcode.Usagef("--last: %d is not between 1 and %d", r.last, rehearsal.MaxTurns)
	}
	plan, err := r.plan(c, cmd)
	if err != nil {
		return err
	}
	if len(plan.Turns) == 0 && r.conversation != "" && !r.flagged {
		return fmt.Errorf("no turn of the conversation %q is on record; tenure conversation ls lists the conversations", r.conversation)
	}
	report := newRehearsalReport(r.handle, plan)
	if len(plan.Turns) == 0 && r.flagged {
		warn(cmd, "found no reply with a bad rating or a note; tenure conversation ls --flagged lists the conversations that have one")
	} else {
		warn(cmd, report.forecast())
	}
	var interrupted error
	if !r.dryRun {
		interrupted = r.rehearseAll(cmd, report.Turns, plan.Parallel)
	}
	if err := report.write(c.output(cmd), r.full); err != nil {
		return err
	}
	return errors.Join(interrupted, report.failure())
}

func (r *rehearsing) plan(c *cli, cmd *cobra.Command) (plan model.RehearsalPlan, err error) {
	var name string
	if r.file != "" {
		var doc []byte
		if name, doc, err = readDocument(cmd, r.file); err != nil {
			return plan, err
		}
		r.draft = map[string]any{"company": string(doc)}
	}
	if r.node, err = c.client(cmd); err != nil {
		return plan, err
	}
	variables := map[string]any{"handle": r.handle, "draft": r.draft, "last": r.last, "flagged": r.flagged}
	if r.conversation != "" {
		variables["conversation"] = r.conversation
	}
	got, err := ask[struct{ RehearsalPlan model.RehearsalPlan }](cmd.Context(), r.node, rehearsalPlanQuery, variables)
	if err == nil && len(got.RehearsalPlan.Problems) > 0 {
		err = badDocument(name, got.RehearsalPlan.Problems)
	}
	return got.RehearsalPlan, err
}

// rehearseAll fills in the turns that are not skipped. Once one is stopped at a cap, or the node fails, it begins no more.
func (r *rehearsing) rehearseAll(cmd *cobra.Command, turns []rehearsedTurn, parallel int) error {
	step, done := countProgress(cmd.ErrOrStderr(), "rehearsing", len(turns))
	defer done()
	var atCap atomic.Bool
	group, ctx := errgroup.WithContext(cmd.Context())
	group.SetLimit(max(1, parallel))
	for i := range turns {
		t := &turns[i]
		group.Go(func() error {
			defer step()
			if t.State != notRun || atCap.Load() || ctx.Err() != nil {
				return nil
			}
			got, err := r.rehearse(ctx, t.EventID)
			if err != nil {
				return err
			}
			t.Rehearsal = got
			if t.State == model.RehearsalStateStopped {
				atCap.Store(true)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return fmt.Errorf("the rehearsal was not finished: %w", err)
	}
	return context.Cause(cmd.Context())
}

// rehearse asks until one turn is done. If its seat moves meanwhile, the next holder begins it anew.
func (r *rehearsing) rehearse(ctx context.Context, eventID string) (model.Rehearsal, error) {
	variables := map[string]any{"handle": r.handle, "eventId": eventID, "draft": r.draft, "liveReads": r.liveReads, "id": uuid.NewString()}
	for answered := time.Now(); ; {
		got, err := ask[struct{ RehearseTurn model.Rehearsal }](ctx, r.node, rehearseTurnMutation, variables)
		switch {
		case err == nil && got.RehearseTurn.State != model.RehearsalStateRunning:
			return got.RehearseTurn, nil
		case err == nil:
			answered = time.Now()
		case !holderMissing(err) || time.Since(answered) > holderAwaited || !retry.Sleep(ctx, time.Second):
			return model.Rehearsal{}, err
		}
	}
}

func holderMissing(err error) bool {
	api, is := errors.AsType[*client.APIError](err)
	if !is {
		return false
	}
	code := model.Code(api.Extensions.Code)
	return code == model.Unavailable || code == model.NoHolder || code == model.HolderUnavailable
}
