package graph

import (
	"context"
	"errors"
	"math"
	"slices"
	"strconv"
	"sync"

	"github.com/99designs/gqlgen/graphql"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/projections"
)

// Applied is what an apply did, or would do.
type Applied struct {
	Revision  uint64 // in force afterwards; 0: none was made
	Before    uint64 // what Changes compares with, 0 for none
	Unchanged bool   // the document is in force already
	Changes   company.Changes
	Problems  company.Problems // unless empty, nothing was done
}

// refusedStale is why a document is refused that was written against another
// revision, in extensions.refusal.
const refusedStale = "stale_revision"

// ApplyCompany makes a document the company's newest revision.
func (m mutationResolver) ApplyCompany(ctx context.Context, document string, expected *int, dryRun *bool, reason string) (*model.ApplyResult, error) {
	if err := line("reason", reason, maxReason); err != nil {
		return nil, err
	}
	var over *uint64
	if expected != nil {
		if *expected < 0 {
			return nil, model.Badf("expectedRevision", "%d is below 0; write 0 for the first revision of all", *expected)
		}
		n := uint64(*expected)
		over = &n
	}
	ctx, end, err := m.begin(ctx)
	if err != nil {
		return nil, err
	}
	defer end()
	leave := m.costly.enter(ctx) // a large document takes long to read and to compare
	if leave == nil {
		return nil, errRunning
	}
	leave = sync.OnceFunc(leave)
	defer leave()
	done, err := m.deps.Operator.Apply(ctx, operation.Act{Actor: actorOf(ctx), Reason: reason}, document, over, is(dryRun))
	var stale *aggregates.StaleRevisionError
	switch {
	case errors.As(err, &stale):
		return nil, &model.Error{
			Code: model.Refused, Message: stale.Error() + "; compare with it, and apply again over it",
			More: map[string]any{"refusal": refusedStale, "revision": stale.Current},
		}
	case err != nil:
		return nil, applyError(ctx, err)
	}
	out := applyResult(done)
	if slices.Contains(graphql.CollectAllFields(ctx), "warnings") { // they take another pass over the document
		out.Warnings = shownProblems(company.Warnings("", []byte(document)))
	}

	wouldChange := is(dryRun) && !done.Unchanged && len(done.Problems) == 0
	if wouldChange && slices.Contains(graphql.CollectAllFields(ctx), "review") {
		out.Review = m.review(ctx, document, done.Before, leave)
	}

	return out, nil
}

// maxChanges bounds the settings that a review lists.
const maxChanges = 1000

// review says what a document would do to the running fleet, or returns nil if this API cannot ask nodes.
func (m mutationResolver) review(ctx context.Context, document string, over uint64, beforeWait func()) *model.ApplyReview {
	if m.deps.ReviewCompany == nil {
		return nil
	}

	report := m.deps.ReviewCompany(ctx, actorOf(ctx), []byte(document), over, beforeWait)
	out := &model.ApplyReview{
		ChangeCount: len(report.Changes),
		Stops:       shownProblems(report.Stops),
		Warnings:    shownProblems(report.Warnings),
		Unchecked:   shownProblems(report.Unchecked),
		AskAgain:    report.AskAgain(),
	}
	for _, c := range report.Changes[:min(len(report.Changes), maxChanges)] {
		out.Changes = append(out.Changes, &model.SettingChange{Path: c.Path, Before: c.Before, After: c.After})
	}
	for _, e := range report.Undoes {
		out.Undoes = append(out.Undoes, &model.UndoneEdit{Revision: *number(e.Revision), Actor: e.Actor, Paths: e.Paths})
	}

	return out
}

// applyError returns the error of an apply, or says that its outcome is not known.
func applyError(ctx context.Context, err error) error {
	nothingDone := errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrBusy)
	if errors.Is(err, events.ErrUnknown) || ctx.Err() != nil && !nothingDone {
		return &model.Error{
			Code:    model.Unavailable,
			Message: "the document may have been applied; apply it again: if it is in force already, nothing changes",
			More:    map[string]any{"outcome": "unknown"},
		}
	}
	return err
}

func applyResult(done Applied) *model.ApplyResult {
	c := done.Changes
	out := &model.ApplyResult{
		Unchanged: done.Unchanged, Renamed: c.Renamed,
		Added: orEmpty(c.Added), Removed: orEmpty(c.Removed), Moved: orEmpty(c.Moved), Changed: orEmpty(c.Changed),
		Problems: shownProblems(done.Problems),
	}
	if done.Revision > 0 {
		out.Revision = number(done.Revision)
	}
	if done.Before > 0 {
		out.Before = number(done.Before)
	}
	return out
}

func shownProblems(problems company.Problems) []*model.Problem {
	out := []*model.Problem{}
	for _, p := range problems {
		shown := &model.Problem{Path: p.Path, Message: p.Message, Fix: text(p.Fix)}
		if p.Line > 0 {
			shown.Line, shown.Column = &p.Line, &p.Column
		}
		out = append(out, shown)
	}
	return out
}

func orEmpty(list []string) []string {
	if list == nil {
		return []string{}
	}
	return list
}

// number is n as GraphQL's Int, which has 32 bits.
func number(n uint64) *int {
	i := int(min(n, math.MaxInt32))
	return &i
}

// Company answers one revision.
func (q queryResolver) Company(ctx context.Context, revision *int) (*model.CompanyRevision, error) {
	if revision != nil && *revision < 1 {
		return nil, model.Badf("revision", "%d is not a revision; the first one is 1", *revision)
	}
	var c projections.Company
	var found bool
	err := readingOf(ctx).read(ctx, func(reader projections.Reader) (err error) {
		if revision == nil {
			c, found, err = reader.Company()
		} else {
			c, found, err = reader.CompanyRevision(uint64(*revision))
		}
		return err
	})
	if err != nil || !found {
		return nil, err
	}
	return revisionOf(c), nil
}

// CompanyRevisions lists revisions, newest first.
func (q queryResolver) CompanyRevisions(ctx context.Context, first *int, after *string) (*model.CompanyRevisionConnection, error) {
	size, err := pageSize(first, 20)
	if err != nil {
		return nil, err
	}
	before, err := positionBefore(cursorRevision, after)
	if err != nil {
		return nil, err
	}
	r := readingOf(ctx)
	var page projections.Page[projections.Company]
	err = r.read(ctx, func(reader projections.Reader) (err error) {
		page, err = reader.CompanyRevisions(before, size)
		return err
	})
	if err != nil {
		return nil, err
	}
	out := &model.CompanyRevisionConnection{AsOf: r.asOf, Edges: []*model.CompanyRevisionEdge{}}
	var cursors []string
	for _, c := range page.Items {
		cursors = append(cursors, cursorOf(cursorRevision, strconv.FormatUint(c.Revision, 10)))
		out.Edges = append(out.Edges, &model.CompanyRevisionEdge{Cursor: cursors[len(cursors)-1], Node: revisionOf(c)})
	}
	out.PageInfo = pageInfo(cursors, page.More, after)
	out.TotalCount = whole(len(out.Edges), page.More, after)
	return out, nil
}

func revisionOf(c projections.Company) *model.CompanyRevision {
	return &model.CompanyRevision{
		Revision: *number(c.Revision), Name: c.Name, Digest: c.Digest, SeatCount: c.Seats,
		Position: model.Position(c.Position), AppliedAt: stamped(c.At), Actor: text(c.Actor), Reason: text(c.Reason),
	}
}

type revisionResolver struct{ *resolver }

// Document reads the document from the log.
func (v revisionResolver) Document(ctx context.Context, c *model.CompanyRevision) (string, error) {
	return v.documents.read(ctx, v.deps.Company, c)
}

// documents reads one document at a time, and keeps it: many who ask at once mostly ask
// for the same one, and to fetch and unpack a large one takes the processor's time.
type documents struct {
	busy         *gate // guards the rest
	digest, text string
}

func (d *documents) read(ctx context.Context, from Company, c *model.CompanyRevision) (string, error) {
	leave := d.busy.enter(ctx)
	if leave == nil {
		return "", context.Cause(ctx)
	}
	defer leave()
	if d.digest == c.Digest && c.Digest != "" {
		return d.text, nil
	}
	text, err := from.Document(ctx, uint64(c.Position))
	if err == nil {
		d.digest, d.text = c.Digest, text
	}
	return text, err
}
