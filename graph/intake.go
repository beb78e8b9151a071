package graph

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/live"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

// previewSource has the previews of running turns.
type previewSource interface {
	Open(key live.Key, shown bool) *live.Reader
}

// Intake returns the way in that the API uses, for a node's other adapters.
func Intake(d Deps) *intake.Intake {
	in := &intake.Intake{
		Self: d.Self, Subjects: d.Subjects, Company: d.Company, Mail: d.Mail, Completions: d.Completions, Events: d.Events,
		Ledger: d.Ledger, Jobs: d.Jobs, Previews: d.Previews, Resent: d.maybeResent, Digests: d.Digests,
		View: func(ctx context.Context, fn func(projections.Reader) error) error { return d.Views.View(ctx, fn) },
	}
	if d.Blocks != nil {
		in.Blocked = d.Blocks.Has
	}
	if d.NextMail != nil {
		in.IDs = intake.NewIDs(d.Subjects, d.NextMail)
	}

	return in
}

// intakeError returns what callers are shown of an error of package intake. It returns other errors as they are.
func intakeError(err error) error {
	if e, ok := errors.AsType[*intake.InvalidError](err); ok {
		return model.Badf(e.Field, "%s", e.Problem)
	}
	if e, ok := errors.AsType[*intake.NoSeatError](err); ok && e.Human {
		return refused(refusedHumanSeat, e.Message, nil)
	} else if ok {
		return refused(refusedUnknownSeat, e.Message, e.Nearest)
	}
	if e, ok := errors.AsType[*intake.MaybeStoredError](err); ok {
		return &model.Error{Code: model.Unavailable, Message: e.Error(), More: map[string]any{"id": e.ID, "outcome": "unknown"}}
	}
	if e, ok := errors.AsType[*intake.TooLongError](err); ok {
		return &model.Error{Code: model.TooComplex, Message: e.Error()}
	}
	if errors.Is(err, intake.ErrIDInUse) {
		return refused(refusedIDInUse, err.Error(), nil)
	}
	if errors.Is(err, intake.ErrBlocked) {
		return refused(refusedBlocked, err.Error(), nil)
	}
	if errors.Is(err, intake.ErrForbidden) {
		return &model.Error{Code: model.Forbidden, Message: err.Error()}
	}
	return err
}

// maybeResent implements Intake.Resent. Only a running node has a ledger to ask, and mail that may still come.
func (d *Deps) maybeResent(ctx context.Context, p projections.Parked) bool {
	return d.Ledger != nil && intake.MaybeResent(d.Ledger, d.mailAfter)(ctx, p)
}

// mailAfter implements intake.Inbox.
func (d *Deps) mailAfter(ctx context.Context, handle string, after uint64, limit int) (mail []outcome.WaitingMail, complete bool) {
	page, _, more, _, err := d.Inboxes.Waiting(ctx, handle, after, limit)
	for _, w := range page {
		mail = append(mail, outcome.WaitingMail{Mail: w.Mail, At: w.Message.At})
	}
	return mail, err == nil && !more
}

// readOrEnter returns the result if there is one. Else it takes a place among the waiters if the caller waits, and
// returns what releases that.
func (r *resolver) readOrEnter(ctx context.Context, ref intake.Ref, waits bool) (c projections.Completion, found bool, leave func(), err error) {
	c, found, err = r.intake.Read(ctx, principalOf(ctx), ref)
	if found { // also of a seat that has since been removed
		return c, true, nil, nil
	}
	if errors.Is(err, intake.ErrForbidden) {
		return c, false, nil, err
	}
	if err := r.addressed(ctx, ref.Handle); err != nil {
		return c, false, nil, err
	}
	if waits {
		leave, err = r.waiters.enter(ctx)
	}
	return c, false, leave, err
}

// waitFor finds nothing, without an error, when the wait runs out. show, if not nil, gets the previews.
func (r *resolver) waitFor(ctx context.Context, ref intake.Ref, wait time.Duration, show func(preview.Event) error) (c projections.Completion, found bool, err error) {
	ctx, done := context.WithTimeoutCause(ctx, wait, errWaitedOut)
	defer done()
	ctx, cancel := untilStopping(ctx)
	defer cancel()
	if show == nil {
		c, err = r.intake.Await(ctx, principalOf(ctx), ref)
	} else {
		c, err = r.intake.Watch(ctx, principalOf(ctx), ref, func(e preview.Event) error {
			if !stillAdmitted(ctx) {
				return errWithdrawn
			}
			return show(e)
		})
	}
	switch cause := context.Cause(ctx); {
	case !stillAdmitted(ctx):
		return projections.Completion{}, false, errWithdrawn
	case err == nil:
		return c, true, nil
	case errors.Is(err, intake.ErrIDInUse):
	case errors.Is(cause, errWaitedOut):
		err = nil
	case errors.Is(cause, errStopping):
		err = model.Unavailablef("this node is stopping; ask another node")
	}
	return projections.Completion{}, false, err
}
