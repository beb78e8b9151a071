package duty

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/borrow"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/sagas"
)

// ErrTooLong means that the retirement can no longer rely on its tenure (R6).
var ErrTooLong = errors.New("the retirement took longer than its budget, or than half the lease TTL; a later tick goes on with it")

// terms are the caller's options for one retirement.
type terms struct {
	now  bool // an operator waives what is left of the grace
	back bool // the seat was back since the mark: what came behind the mark is the seat's
}

// retire takes one mailbox from its grace, or from a mark that was left, to its
// end, under a tenure of the seat's lease. *RetirementHeldError when something holds it.
// The caller has called enter.
func (m *Mailboxes) retire(ctx context.Context, roster Roster, s sagas.Retirement, by terms) (sagas.Retirement, error) {
	err := borrow.Seat(ctx, s.Handle, borrow.Terms{
		Leases: m.deps.Leases, Unseen: m.deps.Unseen, Now: m.deps.Now, TTL: m.cfg.TTL, Protocol: m.cfg.Protocol, Reason: events.ReasonRetirement,
		Limit:  m.timings.Budget,
		Finish: true, // a stop of the node does not cut it short: it is over soon in any case
		Gate:   func(ctx context.Context, upTo uint64) error { return m.gate(ctx, roster, s, upTo) },
		NotReleased: func(t commands.Tenure, err error) {
			m.log.Warn(logNotReleased, keySeat, t.Lease.ID, keyEpoch, t.Epoch, keyErr, err)
		},
	}, func(ctx context.Context, lease borrow.Lease) error {
		r := &retirement{m: m, roster: roster, tenure: lease, state: s, by: by, unseen: m.sight(s.Handle, s).unseen}
		err := r.run(ctx)
		if s = r.state; err != nil {
			m.log.Warn(logRetirementEnded, keySeat, s.Handle, keyEpoch, lease.Epoch, "step", s.Step, keyErr, err)
		}
		return err
	})
	var held *borrow.HeldError
	if errors.As(err, &held) {
		return s, m.hold(ctx, roster, s, events.RefusedHeld, string(held.By))
	}
	return s, err
}

// gate judges the protocol gate (V1, R6): *RetirementHeldError while a lease of a lower
// protocol is alive, another error when that is not known.
func (m *Mailboxes) gate(ctx context.Context, roster Roster, s sagas.Retirement, upTo uint64) error {
	older, err := m.deps.Fleet.Older(ctx, upTo)
	if err != nil {
		return fmt.Errorf("whether a node of an older protocol is alive: %w", err)
	}
	if older != "" {
		return m.hold(ctx, roster, s, events.RefusedProtocol, older)
	}
	return nil
}

// hold records and tells what keeps a retirement that is due from beginning.
func (m *Mailboxes) hold(ctx context.Context, roster Roster, s sagas.Retirement, refused events.RetirementRefusal, by string) error {
	m.log.Warn(logHeld, keySeat, s.Handle, keySaga, s.ID(), "refused", refused, keyOwner, by)
	after, err := m.deps.Steps.Retire(ctx, s.Handle, func(sagas.Retirement, aggregates.Mailbox) sagas.RetirementCommand {
		return sagas.HoldRetirement{By: m.deps.Self, Company: roster.Position, Refused: refused}
	})
	if err != nil {
		return err
	}
	if before := m.seen[s.Handle]; before != nil && after.Last != before.last && after.By == m.deps.Self {
		before.last = after.Last // its own, right behind its own tick: no time is lost
	}
	return &RetirementHeldError{s.Handle, refused, by}
}

// retirement is one mailbox being retired under a tenure.
type retirement struct {
	m      *Mailboxes
	roster Roster
	tenure borrow.Lease
	state  sagas.Retirement
	by     terms
	unseen time.Duration
}

// maxSteps bounds a retirement: from the mark to its end there are four.
const maxSteps = 8

// run does one step after the other. Before each it reads its clocks: a process
// that was paused for long goes on no further.
func (r *retirement) run(ctx context.Context) error {
	for range maxSteps {
		if r.tenure.Err() != nil {
			return ErrTooLong
		}
		effect := sagas.NextRetirement(r.state, sagas.RetirementView{
			Owner: r.tenure.Owner, Epoch: r.tenure.Epoch, Unseen: r.unseen, Stale: r.m.timings.ResumeAfter, Now: r.by.now,
		})
		if effect == sagas.EffectLeave {
			return nil
		}
		if err := r.perform(ctx, effect); err != nil {
			return r.failed(ctx, err)
		}
		r.tell(effect)
	}
	return fmt.Errorf("%d steps and no end", maxSteps)
}

func (r *retirement) perform(ctx context.Context, effect sagas.RetirementEffect) error {
	owner, epoch := r.tenure.Owner, r.tenure.Epoch
	switch effect {
	case sagas.EffectMark, sagas.EffectResume:
		marks, err := r.marks(ctx, effect)
		if err != nil {
			return err
		}
		return r.step(ctx, func(_ sagas.Retirement, box aggregates.Mailbox) sagas.RetirementCommand {
			mark := sagas.MarkRetirement{
				By: r.m.deps.Self, Company: r.roster.Position, Owner: owner, Epoch: epoch, Claimed: r.tenure.Claimed, Marks: marks, Now: r.by.now, Mailbox: box,
			}
			if effect == sagas.EffectMark {
				return mark
			}
			return sagas.ResumeRetirement{MarkRetirement: mark, Unseen: r.unseen, Stale: r.m.timings.ResumeAfter, Back: r.by.back}
		})
	case sagas.EffectEndRuns:
		if err := r.endJobs(ctx); err != nil {
			return err
		}
		return r.step(ctx, func(sagas.Retirement, aggregates.Mailbox) sagas.RetirementCommand {
			return sagas.EndRuns{Owner: owner, Epoch: epoch}
		})
	case sagas.EffectPurge:
		if err := r.m.deps.Boxes.Empty(ctx, r.m.deps.Mail, r.state); err != nil {
			return err
		}
		return r.step(ctx, func(sagas.Retirement, aggregates.Mailbox) sagas.RetirementCommand {
			return sagas.MarkPurged{Owner: owner, Epoch: epoch}
		})
	case sagas.EffectComplete:
		return r.step(ctx, func(_ sagas.Retirement, box aggregates.Mailbox) sagas.RetirementCommand {
			return sagas.CompleteRetirement{Owner: owner, Epoch: epoch, Mailbox: box}
		})
	default:
		panic("duty: no way to " + string(effect) + " under a tenure")
	}
}

// endJobs leaves a third of the remaining time for the deletion, or for taking the mark back (R7).
func (r *retirement) endJobs(ctx context.Context) error {
	if r.m.deps.EndJobs == nil {
		return nil
	}
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithTimeout(ctx, time.Until(deadline)*2/3)
	defer cancel()
	if err := r.m.deps.EndJobs(ctx, r.tenure.Tenure); err != nil {
		return errcode.New(errcode.JobsRemain, "the mail of %s is kept until all its jobs are wound up; try again: %v", r.state.Handle, err)
	}
	return nil
}

// marks are up to where the mail goes: all there is now. A mark that was left stays
// where it is when the seat was back since: mail that it was sent then is found again
// once the mailbox is gone, and has a grace of its own (R3, R4).
func (r *retirement) marks(ctx context.Context, effect sagas.RetirementEffect) (events.Marks, error) {
	if effect == sagas.EffectResume && r.by.back && r.state.Marks != nil {
		return *r.state.Marks, nil
	}
	return r.m.deps.Boxes.Marks(ctx, r.state.Handle)
}

func (r *retirement) step(ctx context.Context, command func(sagas.Retirement, aggregates.Mailbox) sagas.RetirementCommand) error {
	after, err := r.m.deps.Steps.Retire(ctx, r.state.Handle, command)
	if err == nil {
		r.state = after
	}
	return err
}

// tell logs what a step did.
func (r *retirement) tell(effect sagas.RetirementEffect) {
	seat := []any{keySeat, r.state.Handle, keyEpoch, r.tenure.Epoch, keySaga, r.state.ID()}
	switch effect {
	case sagas.EffectResume:
		r.m.log.Warn(logResumed, seat...)
	case sagas.EffectComplete:
		r.m.log.Info(logRetired, append(seat, "absent_for", r.state.Absent.Duration(), "now", r.state.Now)...)
	default: // the log of events has the steps between
	}
}

// failed takes the mark back, so that the next tick tries again and the seat may
// return meanwhile. A retirement that is another's by now is left alone.
func (r *retirement) failed(ctx context.Context, cause error) error {
	var other *sagas.NotMineError
	var fenced *aggregates.FencedError
	if !r.state.Marked() || errors.As(cause, &other) {
		return cause
	}
	switch {
	case errors.As(cause, &fenced):
		cause = fmt.Errorf("the seat is another's again: %w", cause)
	case errors.Is(cause, events.ErrUnavailable), errors.Is(cause, events.ErrBusy):
		cause = fmt.Errorf("%w, and some of the mail may be deleted: %w", events.ErrUnknown, cause)
	}
	return errors.Join(cause, r.unmark(ctx))
}

// unmarkAgain is the pause before a broker that did not answer is asked again.
const unmarkAgain = 500 * time.Millisecond

// unmark takes the mark back. It outlasts the election of a leader. If ctx ends first, a later tick or the node
// that adds the seat back finds the mark.
func (r *retirement) unmark(ctx context.Context) (err error) {
	for ctx.Err() == nil {
		err = r.step(ctx, func(_ sagas.Retirement, box aggregates.Mailbox) sagas.RetirementCommand {
			return sagas.UnmarkRetirement{Owner: r.tenure.Owner, Epoch: r.tenure.Epoch, Mailbox: box}
		})
		if !errors.Is(err, events.ErrUnavailable) {
			return err
		}
		retry.Sleep(ctx, unmarkAgain)
	}
	return err
}

// Retire retires the mailbox of a removed seat on behalf of an operator: the same
// saga, but at once, and with now also before the grace is over. It fails with a
// refusal, with ErrSweeping, with ErrTooLong, or with an error that leaves the outcome unknown.
func (m *Mailboxes) Retire(ctx context.Context, handle string, now bool) (sagas.Retirement, error) {
	waiting, cancel := context.WithTimeout(ctx, sweepFor)
	defer cancel()
	if m.enter(waiting) != nil {
		return sagas.Retirement{}, ErrSweeping
	}
	defer m.leave()
	roster, s, err := m.retirable(ctx, handle)
	if err != nil {
		return s, err
	}
	back, err := m.back(ctx, roster, map[string]mailbox{handle: {saga: s}})
	if err != nil {
		return s, err
	}
	if was := back(handle); was || s.Step != events.RetireAbsent {
		if s, err = m.observe(ctx, roster, handle, was); err != nil {
			return s, err
		}
	}
	if !now && !s.Due() {
		return s, errcode.New(errcode.InGrace, "%v; --now does not wait for the rest", s.InGrace())
	}
	after, err := m.retire(ctx, roster, s, terms{now: now})
	if err == nil && after.Step != events.RetireCompleted {
		return after, after.Underway()
	}
	return after, err
}

func (m *Mailboxes) retirable(ctx context.Context, handle string) (Roster, sagas.Retirement, error) {
	roster, err := m.deps.Fleet.Roster(ctx)
	if err != nil {
		return roster, sagas.Retirement{}, err
	}
	if _, listed := roster.Agents[handle]; listed {
		return roster, sagas.Retirement{}, errcode.New(errcode.SeatPresent, "the company has seat %q: only the mailbox of a seat that was removed can be retired", handle)
	}
	s, box, err := m.deps.Steps.RetirementNow(ctx, handle)
	switch {
	case err != nil:
		return roster, s, err
	case box.State == aggregates.MailboxRetired:
		return roster, s, errcode.New(errcode.AlreadyRetired, "the mailbox of %q is retired already", handle)
	case box.State == aggregates.MailboxUnknown:
		return roster, s, errcode.New(errcode.UnknownMailbox, "no mailbox of %q was ever registered; `tenure mailbox ls` lists those that were", handle)
	case s.Marked():
		return roster, s, s.Underway()
	}
	return roster, s, nil
}
