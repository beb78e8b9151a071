package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Apply implements graph.Operator. The changes that it lists are against the revision that it
// replaces: when another revision came in between, it writes nothing.
func (o *Operator) Apply(ctx context.Context, by operation.Act, document string, expected *uint64, dry bool) (graph.Applied, error) {
	ctx = whileAsked(ctx, o.Now)
	after, next, err := roster.Pack("", []byte(document))
	if problems := roster.ProblemsOf(err); problems != nil {
		return graph.Applied{Problems: problems}, nil
	}
	if err != nil {
		return graph.Applied{}, err
	}
	r, found, err := o.Shell.Company(ctx)
	if err != nil {
		return graph.Applied{}, err
	}
	now, _ := r.Event.(events.CompanyApplied)
	out := graph.Applied{Before: now.Revision}
	if found {
		before, err := roster.Read(now)
		if err != nil {
			return graph.Applied{}, err
		}
		out.Changes = company.Diff(before, after)
	} else {
		out.Changes = company.Diff(company.Company{}, after)
	}
	switch {
	case found && now.Digest == next.Digest:
		out.Revision, out.Unchanged = now.Revision, true
		return out, nil
	case expected != nil && *expected != now.Revision:
		return graph.Applied{}, &aggregates.StaleRevisionError{Expected: *expected, Current: now.Revision}
	case dry:
		ctx = commands.DryRun(ctx)
	}
	if !found {
		if next.Level, err = o.fleet().First(ctx); err != nil {
			return graph.Applied{}, err
		}
	}
	if err := inTime(ctx); err != nil {
		return graph.Applied{}, fmt.Errorf("%w: %w (%s)", events.ErrUnavailable, err, errcode.TooLate)
	}
	applied, err := o.Shell.ApplyOver(commands.Acting(ctx, by.Actor, by.Reason), now.Revision, next)
	if errors.Is(err, commands.ErrDryRun) {
		return out, nil
	}
	if problems := roster.ProblemsOf(err); problems != nil {
		return graph.Applied{Problems: problems}, nil
	}
	if err != nil {
		return graph.Applied{}, err
	}
	o.Log.Info("operator_command", "command", "company-apply", "actor", by.Actor, "reason", by.Reason, "revision", applied.Revision)
	out.Revision = applied.Revision
	return out, nil
}
