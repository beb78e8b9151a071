package commands

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
)

// Tenure is a lease that this process claimed: the capability to write as its
// holder. Last moves with every renewal.
type Tenure struct {
	Lease   events.Lease
	Owner   events.Incarnation
	Epoch   uint64
	Claimed uint64 // position of the claim: the tenure's own name in the log
	Last    uint64 // position of the family's newest event
	Local   string // as the claim has it, carried on every renewal
	Pulse   uint64 // of a quick seat; see events.LeaseClaimed. It never changes
	// TTL is what the next renewal of a pulse states. Other leases leave it 0, and have the fleet's.
	TTL time.Duration
	// FormerEnded says that the tenure was claimed over a holder that is proven dead, by its witness or its lock.
	// It says nothing about the holders before that one, and what the dead one had sent may still arrive.
	FormerEnded bool
}

// Claim is what the claimant brings to a lease, whichever it is.
type Claim struct {
	Preferred string
	TTL       time.Duration // the fleet's (L7), or that of a pulse
	Pulse     uint64        // see events.LeaseClaimed
	Protocol  int
	Local     string // see events.LeaseClaimed
	Node      *events.NodeFacts
	DeadLocal string // data directory whose lock this boot took, else ""
	Saga      string // handoff whose reservation the claim uses, else ""
	// DeadOwners, unless nil, limits DeadLocal to the tenures of these processes.
	DeadOwners *[]events.Incarnation
	// Ends, unless nil, tells which holders are proven to have ended.
	Ends Ends
	// Revoked, unless nil, tells which pulses are revoked.
	Revoked Revocations
	// Seen, unless nil, is the lease as the caller's reader of the log has it: a
	// hint, which the append checks. Of a lease that is free it spares the read.
	Seen *aggregates.Lease
}

// Unseen says how old the event at a position is, by the log clock, and false when
// it cannot tell.
type Unseen func(seq uint64) (time.Duration, bool)

// Lease reads a lease as it is now: the family's newest event, from the
// stream's leader.
func (s *Shell) Lease(ctx context.Context, l events.Lease) (aggregates.Lease, error) {
	r, ok, err := s.newest(ctx, events.StreamFleet, s.subjects.Family(l))
	if err != nil || !ok {
		return aggregates.Lease{}, err
	}
	return aggregates.EvolveLease(aggregates.Lease{}, r.Seq, r.Event), nil
}

// Claim asks for a new tenure of l in one write (docs/design/leases.md).
// Errors: *aggregates.HeldError when another may still hold it,
// events.ErrUnknown when the claim may be stored or not (the next sweep finds
// it in this incarnation's name and gives it back), events.ErrUnavailable.
func (s *Shell) Claim(ctx context.Context, l events.Lease, c Claim, unseen Unseen) (t Tenure, err error) {
	err = tries(l, func() error {
		a, err := s.ask(ctx, Claiming{l, c}, unseen)
		if err != nil {
			return err
		}
		c.Seen = nil // after a conflict it is known to be old
		r, err := s.log.Append(ctx, events.StreamFleet, a.write)
		if err != nil {
			return err
		}
		t = a.tenure(c, r.Seq)
		return nil
	})
	return t, err
}

func (s *Shell) decideClaim(l events.Lease, c Claim, now aggregates.Lease, unseen Unseen) (events.Event, error) {
	cmd := aggregates.ClaimLease{
		Lease: l, Owner: s.self, Preferred: c.Preferred, TTL: c.TTL, Pulse: c.Pulse, Protocol: c.Protocol, Level: level.Max,
		Local: c.Local, Node: c.Node, DeadLocal: c.DeadLocal, DeadOwners: c.DeadOwners, Saga: c.Saga, Floor: s.floor,
	}
	cmd.Unseen, cmd.Known = unseen(now.Last)
	if other := now.Obstacle(); c.Ends != nil && other != "" {
		cmd.Ended = c.Ends(other)
	}
	if c.Revoked != nil && now.Pulse != 0 {
		cmd.Revoked = c.Revoked(now.Owner.NodeID(), now.Pulse)
	}
	decided, err := aggregates.DecideLease(now, cmd)
	if err != nil {
		return nil, err
	}
	return decided[0], nil
}

// appendLease appends a lease event other than a claim.
func (s *Shell) appendLease(ctx context.Context, l events.Lease, m events.Meta, e events.Event, last uint64) (uint64, error) {
	w, err := s.leaseWrite(ctx, l, m, e, last)
	if err != nil {
		return 0, err
	}
	r, err := s.log.Append(ctx, events.StreamFleet, w)
	return r.Seq, err
}

// leaseWrite is a lease event with the family's one wildcard check, safe form (b).
func (s *Shell) leaseWrite(ctx context.Context, l events.Lease, m events.Meta, e events.Event, last uint64) (events.Write, error) {
	return s.write(signed(ctx, m), e, s.subjects.FamilyCheck(l, last))
}

// Release ends the tenure for that reason; why is the error behind it, if any. It succeeds when the tenure is over
// by this owner's release, now or earlier; *aggregates.EndedError says that it
// ended another way, which leaves nothing to release either.
func (s *Shell) Release(ctx context.Context, t Tenure, reason events.Reason, why string) error {
	return s.release(ctx, t, aggregates.ReleaseLease{Reason: reason, Why: why})
}

// Refuse is Release of a seat that this node cannot run, for that reason.
func (s *Shell) Refuse(ctx context.Context, t Tenure, why string) error {
	return s.release(ctx, t, aggregates.ReleaseLease{Reason: events.ReasonAcquireFailed, Why: why, Unfit: true})
}

// maxSingleReleases is how many releases are written at once, each alone. Further ones share batches: a node that stops
// releases all its seats together, and the broker drops what does not fit into its queue.
const maxSingleReleases = 16

func (s *Shell) release(ctx context.Context, t Tenure, cmd aggregates.ReleaseLease) error {
	cmd.Lease, cmd.Owner, cmd.Epoch = t.Lease, t.Owner, t.Epoch
	select {
	case s.releasing <- struct{}{}:
		defer func() { <-s.releasing }()
	default:
		if err := s.releaseInBatch(ctx, t, cmd); !errors.Is(err, events.ErrConflict) {
			return err
		}
	}

	return tries(t.Lease, func() error {
		now, err := s.Lease(ctx, t.Lease)
		if err != nil {
			return err
		}
		decided, err := aggregates.DecideLease(now, cmd)
		if err != nil || len(decided) == 0 {
			return err
		}
		_, err = s.appendLease(ctx, t.Lease, s.of(t), decided[0], now.Last)
		return err
	})
}

// releaseInBatch releases a lease without reading it. The error is events.ErrConflict if it has a newer event than t knows of.
func (s *Shell) releaseInBatch(ctx context.Context, t Tenure, cmd aggregates.ReleaseLease) error {
	decided, err := aggregates.DecideLease(aggregates.Lease{Last: t.Last, Epoch: t.Epoch, Owner: t.Owner, Status: aggregates.LeaseHeld}, cmd)
	if err != nil {
		return err
	}

	w, err := s.leaseWrite(ctx, t.Lease, s.of(t), decided[0], t.Last)
	if err != nil {
		return err
	}

	r, err := s.releases.Do(ctx, w)
	if err != nil {
		return fmt.Errorf("%w: %w", events.ErrUnknown, err)
	}

	return r.Err
}

// Renewed is the answer for one tenure: renewed (Err nil, Last moved), refused
// (*aggregates.EndedError: L8, returns false), or not known (any other error).
type Renewed struct {
	Tenure Tenure
	Err    error
}

// Refused says whether the renewal was refused because the tenure is over.
func (r Renewed) Refused() bool {
	var ended *aggregates.EndedError
	return errors.As(r.Err, &ended)
}

// Renew extends the tenures in atomic batches, checked on what each one's
// family was last seen at. A member that is refused is read again: a renewal
// of ours whose answer was lost is adopted and renewed over, anything else is
// the end of the tenure.
func (s *Shell) Renew(ctx context.Context, ts []Tenure) []Renewed {
	out := make([]Renewed, len(ts))
	open := make([]int, len(ts)) // those not decided yet
	for i, t := range ts {
		out[i].Tenure, open[i] = t, i
	}
	for try := range maxTries {
		if try > 0 {
			open = s.lookAgain(ctx, out, open)
		}
		if open = s.renewEach(ctx, out, open); len(open) == 0 {
			return out
		}
	}
	for _, i := range open {
		out[i] = Renewed{ts[i], fmt.Errorf("%s: others wrote first %d times: %w", ts[i].Lease, maxTries, events.ErrConflict)}
	}
	return out
}

// renewEach renews those in batches, and returns those whose family moved on.
func (s *Shell) renewEach(ctx context.Context, out []Renewed, open []int) (moved []int) {
	var ws []events.Write
	var of []int // ws[k] renews out[of[k]]
	for _, i := range open {
		w, err := s.renewal(out[i].Tenure)
		if out[i].Err = err; err == nil {
			ws, of = append(ws, w), append(of, i)
		}
	}
	for k, r := range s.log.AppendEach(ctx, events.StreamFleet, ws) {
		i := of[k]
		switch {
		case r.Err == nil:
			out[i].Tenure.Last = r.Seq
		case errors.Is(r.Err, events.ErrConflict):
			moved = append(moved, i)
		default:
			out[i].Err = r.Err
		}
	}
	return moved
}

// lookAgain reads the leases whose families moved on, and returns those that are
// still ours: a renewal whose answer was lost is adopted.
func (s *Shell) lookAgain(ctx context.Context, out []Renewed, moved []int) (ours []int) {
	atOnce(len(moved), func(k int) {
		r := &out[moved[k]]
		now, err := s.Lease(ctx, r.Tenure.Lease)
		if err == nil {
			_, err = aggregates.DecideLease(now, aggregates.RenewLease{Lease: r.Tenure.Lease, Owner: r.Tenure.Owner, Epoch: r.Tenure.Epoch})
		}
		if r.Err = err; err == nil {
			r.Tenure.Last = now.Last
		}
	})
	for _, i := range moved {
		if out[i].Err == nil {
			ours = append(ours, i)
		}
	}
	return ours
}

// Report records what a node says of itself now, under its presence t, and
// returns the tenure as it is afterwards. *aggregates.EndedError: the presence
// is over.
func (s *Shell) Report(ctx context.Context, t Tenure, facts events.NodeFacts) (Tenure, error) {
	err := tries(t.Lease, func() error {
		now, err := s.Lease(ctx, t.Lease)
		if err != nil {
			return err
		}
		decided, err := aggregates.DecideLease(now, aggregates.ReportNode{Lease: t.Lease, Owner: t.Owner, Epoch: t.Epoch, Node: facts})
		if err != nil {
			return err
		}
		seq, err := s.appendLease(ctx, t.Lease, s.of(t), decided[0], now.Last)
		if err == nil {
			t.Last = seq
		}
		return err
	})
	return t, err
}

func (s *Shell) renewal(t Tenure) (events.Write, error) {
	e := events.LeaseRenewed{Lease: t.Lease, Epoch: t.Epoch, Owner: t.Owner, Local: t.Local, TTL: events.MillisOf(t.TTL), Pulse: t.Pulse}
	return s.write(s.of(t), e, s.subjects.FamilyCheck(t.Lease, t.Last))
}

// Established records that the seat admits turns (H2). It is refused, like any
// write of a holder in FLEET, once another tenure was claimed
// (docs/design/leases.md).
func (s *Shell) Established(ctx context.Context, t Tenure) error {
	return s.established(ctx, t, false)
}

// EstablishedAsleep is Established for a seat that sleeps.
func (s *Shell) EstablishedAsleep(ctx context.Context, t Tenure) error {
	return s.established(ctx, t, true)
}

func (s *Shell) established(ctx context.Context, t Tenure, asleep bool) error {
	e := events.SeatEstablished{Handle: t.Lease.ID, Epoch: t.Epoch, Owner: t.Owner, Asleep: asleep}
	w, err := s.write(s.of(t), e, s.subjects.TenureCheck(t.Lease, t.Claimed))
	if err != nil {
		return err
	}

	failed, err := s.establishing.Do(ctx, w)
	if errors.Is(failed, errBatchFailed) {
		_, failed = s.log.Append(ctx, events.StreamFleet, w)
	}

	return reported(t, cmp.Or(err, failed))
}

// errBatchFailed says nothing about one member: another's tenure or context may have ended.
var errBatchFailed = errors.New("the batch has failed")

// reportEach writes the reports of seats that come up together, each with the check of its own tenure.
func (s *Shell) reportEach(ctx context.Context, ws []events.Write) []error {
	if len(ws) == 1 {
		_, err := s.log.Append(ctx, events.StreamFleet, ws[0])
		return []error{err}
	}

	_, err := s.log.AppendBatch(ctx, events.StreamFleet, ws)
	silent := errors.Is(err, events.ErrUnknown) || errors.Is(err, events.ErrUnavailable)
	if err != nil && (!silent || ctx.Err() != nil) { // a silent log is not to get each of them again
		err = errBatchFailed
	}

	return slices.Repeat([]error{err}, len(ws))
}

// Unproven records that a teardown of the seat cannot be proven, so that the
// lease is kept (H6), and why.
func (s *Shell) Unproven(ctx context.Context, t Tenure, why string) error {
	return s.onTenure(ctx, t, events.SeatUnproven{Handle: t.Lease.ID, Epoch: t.Epoch, Owner: t.Owner, Since: time.Now().UTC(), Why: why})
}

// Proven records that it succeeded at last.
func (s *Shell) Proven(ctx context.Context, t Tenure) error {
	return s.onTenure(ctx, t, events.SeatProven{Handle: t.Lease.ID, Epoch: t.Epoch, Owner: t.Owner})
}

// Skipped records that a trigger was settled without a turn (K5).
func (s *Shell) Skipped(ctx context.Context, t Tenure, eventID string, why events.SkipReason, detail string) error {
	return s.onTenure(ctx, t, events.TriggerSkipped{
		Handle: t.Lease.ID, Epoch: t.Epoch, Owner: t.Owner, EventID: eventID, Why: why, Detail: detail,
	})
}

func (s *Shell) onTenure(ctx context.Context, t Tenure, e events.Event) error {
	w, err := s.write(s.of(t), e, s.subjects.TenureCheck(t.Lease, t.Claimed))
	if err != nil {
		return err
	}
	_, err = s.log.Append(ctx, events.StreamFleet, w)

	return reported(t, err)
}

// reported says what the result of a report's write means.
func reported(t Tenure, err error) error {
	if errors.Is(err, events.ErrConflict) {
		return &aggregates.EndedError{Lease: t.Lease, Epoch: t.Epoch}
	}
	if err != nil {
		return fmt.Errorf("report of %s: %w", t.Lease, err)
	}
	return nil
}
