package broker

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Limits of AppendEach.
const (
	// maxEach is how many writes one of its batches carries: measured, 500
	// renewals in one batch are as cheap a piece as 1000, and a refusal redoes
	// half as many.
	maxEach = 500
	// maxCulprits is how many members are dropped one by one, each for a refused
	// batch; beyond it every member is looked at.
	maxCulprits = 16
	// maxBatchBusy is how often a batch is told to come back before its members
	// are written one by one.
	maxBatchBusy = 3
	// pausePerMember bounds the pauses between the repeats of a small batch. The renewal of a pulse goes alone. After a short
	// outage it has to land well within the half second that the first peer to return waits for it.
	pausePerMember = 100 * time.Millisecond
)

// AppendEach stores as many of ws as meet their checks, in atomic batches of at
// most maxEach: the renewals of a node's leases, the claims of a pass. Each member
// needs a check that covers its own subject, other than every other member's. The refusal
// of a batch names the sequence that one member conflicts with: that member is dropped
// with ErrConflict, and the rest sent again. Errors of members as of Append.
func (l *Log) AppendEach(ctx context.Context, st events.Stream, ws []events.Write) []events.Result {
	ctx, cancel := context.WithTimeout(ctx, settleFor)
	defer cancel()
	results := make([]events.Result, len(ws))
	ws = slices.Clone(ws) // makeWay changes it
	for from := 0; from < len(ws); from += maxEach {
		to := min(from+maxEach, len(ws))
		b := &eachBatch{log: l, stream: l.store.Stream(st), name: st, ws: ws[from:to], results: results[from:to]}
		b.run(ctx)
	}
	return results
}

// eachBatch is one batch of AppendEach on its way.
type eachBatch struct {
	log     *Log
	stream  Stream
	name    events.Stream
	ws      []events.Write
	results []events.Result

	left     []int // members still to be stored
	unknown  bool  // a send of those left may have landed
	culprits int
	busy     int
}

func (b *eachBatch) run(ctx context.Context) {
	if !b.start() {
		return
	}
	sent := b.sends(ctx)
	defer func() { sent.close() }()
	got, ok := sent.again(), true
	for pauses := retry.Backoff(settlePauseMin, min(time.Duration(len(b.ws))*pausePerMember, settlePauseMax)); ok; {
		err, rest := got.err, pauses.NextBackOff()
		switch {
		case err == nil:
			b.landed(got.seq)
			return
		case errors.Is(err, events.ErrUnknown):
			b.unknown = true
		case errors.Is(err, events.ErrConflict):
			if b.drop(ctx, err) {
				rest = 0
			}
			sent.close() // what was sent before is another batch than what is left
			sent = b.sends(ctx)
		case errors.Is(err, events.ErrBusy):
			if b.busy++; b.busy > maxBatchBusy && !b.unknown {
				b.singles(ctx)
				return
			}
		case errors.Is(err, events.ErrUnavailable):
		default:
			b.fail(unsettled(err, b.unknown))
			return
		}
		if len(b.left) == 0 {
			return
		}
		if got, ok = sent.next(rest); !ok {
			b.fail(unsettled(err, b.unknown))
		}
	}
}

// sends begins to write what is left.
func (b *eachBatch) sends(ctx context.Context) *sends {
	return b.log.newSends(ctx, b.name, b.batch(), b.stream.AppendBatch)
}

// start refuses members that could not be recognised.
func (b *eachBatch) start() bool {
	for i, w := range b.ws {
		err := provable(b.ws[i : i+1])
		if err == nil && proofOf(b.name, b.ws[i:i+1]).kind != proofNext {
			err = refuse("the write to %s has no check that covers it", w.Subject)
		}
		if b.results[i].Err = err; err == nil {
			b.left = append(b.left, i)
		}
	}
	return len(b.left) > 0
}

func (b *eachBatch) batch() []events.Write {
	ws := make([]events.Write, len(b.left))
	for i, member := range b.left {
		ws[i] = b.ws[member]
	}
	return ws
}

// landed gives each member its sequence: a batch is stored without a gap.
func (b *eachBatch) landed(last uint64) {
	for i, member := range b.left {
		b.results[member].Seq = last - uint64(len(b.left)-1-i)
	}
	b.left = nil
}

func (b *eachBatch) fail(err error) {
	for _, member := range b.left {
		b.results[member].Err = err
	}
	b.left = nil
}

// drop takes the culprit of a refused batch out of it and says whether it found
// one. What the log has for the culprit may be an earlier send of this very
// batch: then all of it landed.
func (b *eachBatch) drop(ctx context.Context, refusal error) bool {
	var conflict *events.ConflictError
	b.culprits++
	if !errors.As(refusal, &conflict) || conflict.Actual == 0 || b.culprits > maxCulprits {
		return b.sort(ctx)
	}
	there, err := b.stream.Get(ctx, conflict.Actual)
	if err != nil {
		return b.sort(ctx)
	}
	for i, member := range b.left {
		w := b.ws[member]
		if !covered(w.Check.Subject, there.Subject) || w.Check.Last == there.Seq {
			continue
		}
		if b.unknown && len(b.left) == len(b.ws) && ours(there, w) { // every send had these members, in this order
			b.landed(there.Seq + uint64(len(b.left)-1-i))
			return true
		}
		if b.unknown {
			return b.sort(ctx)
		}
		if there.Foreign() {
			if free, err := b.makeWay(ctx, member); free || err != nil {
				return free
			}
		}
		b.results[member].Err = &events.ConflictError{Subject: w.Check.Subject, Actual: there.Seq}
		b.left = append(b.left[:i], b.left[i+1:]...)
		return true
	}
	return b.sort(ctx)
}

// maxLooks bounds how many members are looked at at once. One after the other a few
// hundred of them take longer than the leases live that they renew.
const maxLooks = 16

// sort looks at every member: stored by an earlier send, in conflict, or still
// to be sent. It says whether it could read all of them and changed anything.
func (b *eachBatch) sort(ctx context.Context) bool {
	settled := make([]bool, len(b.left))
	var looks errgroup.Group
	looks.SetLimit(maxLooks)
	for i, member := range b.left {
		looks.Go(func() (err error) {
			settled[i], err = b.look(ctx, member)
			return err
		})
	}
	err := looks.Wait()
	var left []int
	for i, member := range b.left {
		if !settled[i] {
			left = append(left, member)
		}
	}
	changed := len(left) < len(b.left)
	b.left = left
	return changed && err == nil
}

// look finds out what became of one member, and notes its result if it is settled:
// else it is still to be sent, or with an error the log could not be read.
func (b *eachBatch) look(ctx context.Context, member int) (settled bool, err error) {
	w := b.ws[member]
	last, err := b.stream.Last(ctx, w.Check.Subject)
	switch {
	case errors.Is(err, events.ErrNotFound) && w.Check.Last == 0, err == nil && last.Seq == w.Check.Last:
		return false, nil
	case errors.Is(err, events.ErrNotFound):
		b.results[member].Err = &events.ConflictError{Subject: w.Check.Subject}
		return true, nil
	case err != nil:
		return false, err
	}
	if last.Foreign() {
		if free, err := b.makeWay(ctx, member); free || err != nil {
			return false, err
		}
	}
	// The first event after the expected one tells whose it is; the newest may be a
	// later one.
	m, _, err := nextEvent(ctx, b.stream, w.Check.Subject, w.Check.Last+1)
	switch {
	case errors.Is(err, events.ErrNotFound) && last.Foreign(): // what it replaced is not known
		b.results[member].Err = &events.ConflictError{Subject: w.Check.Subject, Actual: last.Seq}
	case err != nil:
		return false, err
	case ours(m, w):
		b.results[member].Seq = m.Seq
	default:
		b.results[member].Err = &events.ConflictError{Subject: w.Check.Subject, Actual: last.Seq}
	}
	return true, nil
}

// makeWay is makeWay for one member.
func (b *eachBatch) makeWay(ctx context.Context, member int) (bool, error) {
	return makeWay(ctx, b.stream, b.name, b.ws[member:member+1])
}

// singles stores what is left one by one, when the broker has no room for
// batches (docs/design/event-log.md).
func (b *eachBatch) singles(ctx context.Context) {
	for _, member := range b.left {
		receipt, err := b.log.Append(ctx, b.name, b.ws[member])
		b.results[member].Seq, b.results[member].Err = receipt.Seq, err
	}
	b.left = nil
}
