package graph

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/explain"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// This file gathers what mail waits for. A look costs reads of the log and a question to the holder. It is taken when a
// wait runs out, at intervals for a chat client that waits, and for the query mailWait, with which `send --wait` polls.

const (
	// lookTimeout bounds how much later a caller whose wait has run out gets the answer.
	lookTimeout = 2 * time.Second
	// maxLooks is how many looks run at once outside queries. Each reads up to maxWaiting mails from the log's leader, lookPage at a time.
	maxLooks = 4
	lookPage = 20
)

// MailWait says what a mail waits for. The query counts as costly, so it has queued before it got its view.
func (q queryResolver) MailWait(ctx context.Context, handle, eventID string, follow *bool) (*outcome.Wait, error) {
	if err := errors.Join(token("handle", handle), line("eventId", eventID, events.MaxMailID)); err != nil {
		return nil, err
	}
	ref, err := intake.Readable(principalOf(ctx), intake.Ref{Handle: handle, ID: eventID, Follow: follow != nil && *follow})
	if err != nil {
		return nil, err
	}
	if !q.deps.Ended.IsZero() {
		return nil, model.Unavailablef("an export does not have the mail that waited; ask a running node")
	}

	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()

	return q.look(ctx, ref), nil
}

// waitOf is MailWait outside a query.
func (r *resolver) waitOf(ctx context.Context, ref intake.Ref) *outcome.Wait {
	if !r.deps.Ended.IsZero() {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	leave := r.lookers.enter(ctx) // first, so that no view is held open in the queue
	if leave == nil {
		return unknownWait()
	}
	defer leave()

	var wait *outcome.Wait
	if err := r.deps.withReading(ctx, func(ctx context.Context, _ *reading) { wait = r.look(ctx, ref) }); err != nil {
		return unknownWait()
	}

	return wait
}

func unknownWait() *outcome.Wait { return outcome.Cause{For: outcome.ForUnknown}.Wait(false) }

// look returns what the mail waits for, as the caller may see it. It returns nil if the mail has its result, or the seat
// does not have it. Every route gets its answer from here.
func (r *resolver) look(ctx context.Context, ref intake.Ref) *outcome.Wait {
	f, err := r.waitFacts(ctx, ref)
	if err != nil {
		return unknownWait()
	}

	return f.Cause().Wait(principalOf(ctx).Has(identity.Read))
}

func (r *resolver) waitFacts(ctx context.Context, ref intake.Ref) (explain.WaitFacts, error) {
	snapshot := *r.intake
	snapshot.View = readingOf(ctx).read
	p, err := snapshot.Pending(ctx, principalOf(ctx), ref)
	if err != nil {
		return explain.WaitFacts{}, err
	}
	f := explain.WaitFacts{Now: r.deps.Now(), ID: p.ID, Stored: ref.Stored, Asked: p.Asked, Kept: p.Kept, Parked: p.Parked}
	if p.ID == "" || p.Kept {
		return f, nil
	}

	if id := outcome.JobResumedBy(p.ID); id != "" && r.deps.Jobs != nil {
		err = r.addJob(ctx, ref.Handle, id, &f)
	} else {
		err = r.addInbox(ctx, ref.Handle, &f)
	}
	if err != nil {
		return f, err
	}
	err = r.addSeat(ctx, ref.Handle, &f)

	return f, err
}

func (r *resolver) addJob(ctx context.Context, handle, id string, f *explain.WaitFacts) error {
	j, err := r.deps.Jobs.Get(ctx, handle, id)
	if errcode.Is(err, errcode.UnknownJob) {
		return nil
	} else if err != nil {
		return err
	}

	c, _ := r.deps.Company.Company()
	role, _ := c.Role(handle)
	f.Job = &j
	f.DecideWithin = role.DecideWithin

	return nil
}

// addInbox reads the oldest mail of the inbox, until it has found the mail f.ID.
func (r *resolver) addInbox(ctx context.Context, handle string, f *explain.WaitFacts) error {
	for after := uint64(0); len(f.Inbox) < maxWaiting; {
		page, cursor, more, _, err := r.deps.Inboxes.Waiting(ctx, handle, after, lookPage)
		if err != nil {
			return err
		}
		masked := map[string]inbox.Cursor{handle: cursor}
		readingOf(ctx).maskCursors(ctx, masked)
		if masked[handle].Lost {
			return model.Unavailablef("what the seat has done with its mail is not known now; try again")
		}

		f.Cursor = masked[handle].CursorSnapshot
		f.More = more
		for _, w := range page {
			after = w.Message.Seq
			w.Open.Seq = after
			f.Inbox = append(f.Inbox, explain.InboxMail{Mail: w.Mail, Open: w.Open})
		}
		if _, found := f.Own(); found || !more || len(page) == 0 {
			break
		}
	}

	return nil
}

// addSeat adds what keeps the seat from beginning turns. It asks the holder only if that could change the answer.
func (r *resolver) addSeat(ctx context.Context, handle string, f *explain.WaitFacts) error {
	var seat projections.Seat
	if err := readingOf(ctx).read(ctx, func(reader projections.Reader) (err error) {
		seat, _, err = reader.Seat(handle)
		return err
	}); err != nil {
		return err
	}

	f.Unserved = seat.State() != projections.SeatHeld || readingOf(ctx).tenureLiveness(seat.Holder) == events.Lapsed
	if f.Unserved {
		return nil
	}
	held := seatOf(seat, model.SeatStateHeld, 1)
	if silence, _ := (seatResolver{r.deps}).Silence(ctx, held); silence != nil {
		f.Unserved = true
		f.MovesAt = silence.SeatsMoveAt

		return nil
	}

	f.Seat = r.halt(seat)

	ahead, found := f.Ahead()
	if e := lastErrorOf(inbox.Cursor{CursorSnapshot: f.Cursor}, ahead.Open.Seq, held); found && e.NextAttempt != nil {
		f.Retry = outcome.Cause{For: outcome.ForRetry, Until: *e.NextAttempt, Detail: *cmp.Or(e.Why, new(""))}
	}
	if f.Job != nil {
		ahead.Conversation = f.Job.Conversation
	}
	if c := f.Cause(); r.deps.Loads != nil && c.For != "" && (c.For != outcome.ForTurn || f.Job != nil) {
		d, err := r.deps.Loads.MailDelay(ctx, seat.Holder.NodeID(), handle, ahead.Conversation, ahead.Open.Seq)
		if err != nil {
			f.Unheard = true
		} else {
			f.Holder = outcome.Cause{For: d.For, Until: d.Until, Detail: d.Why}
		}
	}

	return nil
}

// halt returns what this node can see to stop a seat without asking its holder: a pause, or else an exhausted budget.
// It returns the zero Cause for neither.
func (r *resolver) halt(seat projections.Seat) outcome.Cause {
	if p := seat.Paused; p != nil {
		return outcome.Cause{For: outcome.ForPause, Detail: "paused by " + p.By + ": " + p.Reason}
	}
	if r.deps.Usage == nil {
		return outcome.Cause{}
	}

	gauges, _ := r.deps.Usage.Gauges(seat.Handle) // without them, the holder tells of a cap
	switch g := budget.Binding(gauges); {
	case g == nil:
		return outcome.Cause{}
	case g.Limit == 0: // no reset ends that
		return outcome.Cause{For: outcome.ForCap, Detail: g.Why()}
	default:
		return outcome.Cause{For: outcome.ForCap, Until: g.Until, Detail: g.Why()}
	}
}

// notCompleted is the answer about mail that has no completion. wait may be nil.
func notCompleted(wait *outcome.Wait) *model.Error {
	e := &model.Error{Code: model.NotFound, Message: "the seat has not completed this mail in the last 7 days; ask again with ?wait=30s"}
	if wait == nil {
		e.Message += ", which also says what it waits for"
		return e
	}

	e.Message += ". " + wait.Text
	e.More = map[string]any{"waiting": wait}

	return e
}

// WaitOf implements adapter.API.
func (d adapted) WaitOf(ctx context.Context, ref intake.Ref) *outcome.Wait {
	return d.a.resolver.waitOf(ctx, ref)
}
