package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// Limits of settling one write.
const (
	// settleFor bounds it in time, besides the caller's context: three times a
	// leader's fail-over.
	settleFor = 20 * time.Second
	// Pauses between repeats.
	settlePauseMin = 5 * time.Millisecond
	settlePauseMax = 500 * time.Millisecond
	// settleWalk bounds how many messages are looked at for a command id where
	// the check does not cover the write's own subject.
	settleWalk = 1000
)

// Log writes to a store and settles unknown outcomes.
//
// A write of which the outcome is not known is repeated until it succeeds or
// conflicts, and the first answer to any of its sends counts; after a conflict the log
// is read for the command id that the write carries. So every write with a check needs
// one (events.HeaderCommand), minted for this write alone. Where the check covers the write's own subject this is
// exact: if the write was stored, it is the first message after the expected
// position. Where it does not (a host event checked on the tenure) a repeat can
// store a second copy, with the same event id: readers know it by that.
//
// Unconditional writes are repeated only where the broker itself knows a repeat:
// by Nats-Msg-Id, or in a write-once stream. Others are sent again only after a refusal that
// stored nothing, or to a new leader of TURNS, whose readers tolerate copies.
//
// Log reads no clock. To count time from a write, read your own clock before the call:
// the write may be repeated here (Schedule14).
type Log struct{ store Store }

// NewLog returns a Log on store.
func NewLog(store Store) *Log { return &Log{store} }

// Last returns the newest event under filter, as Facts.Last does.
func (l *Log) Last(ctx context.Context, st events.Stream, filter string) (events.Message, error) {
	return FactsOf(l.store, st).Last(ctx, filter)
}

// Append stores w. The error is a *events.ConflictError (w is not stored),
// ErrExists (its write-once subject has another message), a *RefusedError,
// ErrBusy or ErrUnavailable (tried until a limit, nothing stored), or ErrUnknown
// (w may be stored, now or later).
//
// A check is about events: foreign messages that came since do not make it fail, see
// makeWay.
//
// On a stream that keeps one message per subject, a conflict after an unknown
// outcome says that w is not there now: it may have been stored and replaced.
func (l *Log) Append(ctx context.Context, st events.Stream, w events.Write) (events.Receipt, error) {
	s := l.store.Stream(st)
	return l.settle(ctx, st, []events.Write{w}, func(ctx context.Context, ws []events.Write) (uint64, error) { return s.Append(ctx, ws[0]) })
}

// AppendBatch stores all of ws or none, unless they are Separable. Errors as Append; a conflict or
// ErrExists does not say which member met it, and after ErrBusy the caller may
// fall back to single writes where it does not need all or none.
func (l *Log) AppendBatch(ctx context.Context, st events.Stream, ws []events.Write) (events.Receipt, error) {
	s := l.store.Stream(st)
	return l.settle(ctx, st, ws, s.AppendBatch)
}

// settle repeats the write until its outcome is known, and notes what that says of how
// far the log is.
func (l *Log) settle(ctx context.Context, st events.Stream, ws []events.Write, send func(context.Context, []events.Write) (uint64, error)) (events.Receipt, error) {
	if err := provable(ws); err != nil {
		return events.Receipt{}, err
	}
	r, err := l.outcome(ctx, st, ws, send)
	var conflict *events.ConflictError
	switch {
	case err == nil:
		// A batch takes consecutive sequences. A separable one may have begun earlier, and a floor that is too high only costs a read.
		for i, w := range ws {
			l.store.floors().note(w.Subject, r.Seq-uint64(len(ws)-1-i))
		}
	case errors.As(err, &conflict):
		for _, w := range ws { // of a batch, any of them met it
			if w.Check != nil {
				l.store.floors().note(w.Check.Subject, conflict.Actual)
			}
		}
	}
	return r, err
}

// outcome makes the first send itself: most are answered before another goroutine is needed to look after them.
func (l *Log) outcome(ctx context.Context, st events.Stream, ws []events.Write, send func(context.Context, []events.Write) (uint64, error)) (r events.Receipt, err error) {
	sent := l.newSends(ctx, st, ws, send)
	late := make(chan struct{})
	sent.open = 1
	silent := time.AfterFunc(repeatAfter, func() {
		defer close(late)
		defer sent.close()
		r, err = l.repeat(sent, st, answer{err: errSilent})
	})
	done := sent.hurry(silent)
	first := sent.answer(ws)
	done()
	if !silent.Stop() {
		sent.answers <- first
		<-late
		return r, err
	}
	sent.open = 0
	defer sent.close()
	return l.repeat(sent, st, first)
}

// repeat repeats the write until its outcome is known. got is what is known of the first send.
func (l *Log) repeat(sent *sends, st events.Stream, got answer) (events.Receipt, error) {
	ctx, ws, s := sent.ctx, sent.ws, l.store.Stream(st)
	p, unknown, lost := proofOf(st, ws), false, false
	for pause := settlePauseMin; ; pause = timing.Double(pause, settlePauseMin, settlePauseMax) {
		err := got.err
		switch {
		case err == nil:
			mayLandAgain := p.kind == proofBeside && sent.open > 0 // a check on another subject does not refuse a second copy
			return events.Receipt{Seq: got.seq, FirstHand: !lost && !mayLandAgain}, nil
		case isUnknown(err):
			unknown, lost = true, lost || !errors.Is(err, errSilent)
			if p.kind == proofNone && lost {
				return events.Receipt{}, err
			}
		case behind(ctx, s, ws, err):
			// Refused by a leader that has not got to what the write rests on.
		case errors.Is(err, events.ErrConflict), errors.Is(err, events.ErrExists):
			seq, verdict := p.verdict(ctx, s, err, unknown)
			if verdict == nil {
				return events.Receipt{Seq: seq}, nil
			}
			past := slices.Clone(ws) // what was sent before is not changed
			switch free, doubt := makeWay(ctx, s, st, past); {
			case free:
				ws, sent.ws, p = past, past, proofOf(st, past)
			case doubt == nil && !errors.Is(verdict, errUndecided):
				return events.Receipt{}, verdict
			}
		case errors.Is(err, errAccountFull) && st == events.StreamMail && !unknown:
			return events.Receipt{}, err // leases need any room that comes free more than new mail does
		case errors.Is(err, events.ErrBusy), errors.Is(err, events.ErrUnavailable):
			// This attempt stored nothing.
		case unknown:
			return events.Receipt{}, fmt.Errorf("%w: a repeat was refused: %w", events.ErrUnknown, err)
		default:
			return events.Receipt{}, err
		}
		if unknown && p.kind == proofBeside {
			// A repeat could store a second copy, so look for the first one before.
			if seq, err := p.walk(ctx, s); err == nil {
				return events.Receipt{Seq: seq}, nil
			}
		}
		if p.kind == proofNone && sent.open > 0 {
			pause = settleFor // a repeat could store a second copy
		}
		var ok bool
		if got, ok = sent.next(pause); !ok {
			return events.Receipt{}, unsettled(err, unknown)
		}
	}
}

// unsettled is the answer when the limits ran out after err.
func unsettled(err error, unknown bool) error {
	switch {
	case unknown && errors.Is(err, events.ErrUnknown):
		return err
	case unknown:
		return fmt.Errorf("%w: not settled in time: %v", events.ErrUnknown, err) //nolint:errorlint // unknown, and nothing else
	case errors.Is(err, events.ErrConflict), errors.Is(err, events.ErrExists):
		// Refused, so nothing is stored, but what it conflicts with could not be read.
		return fmt.Errorf("%w: %v, and the log could not be read", events.ErrBusy, err) //nolint:errorlint // busy, and nothing else
	}
	return err
}
