package turn

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/sagas"
)

// dropFor is how long a drop waits for the turn under way. With concurrency 1, an inbox does one thing at a time.
const dropFor = 10 * time.Second

// drop asks an inbox's loop to set waiting mail aside.
type drop struct {
	ctx    context.Context
	seqs   []uint64 // ascending
	reason string
	expire bool         // see Inboxes.Expire
	done   chan dropped // one slot
}

type dropped struct {
	mail []events.MailParked
	err  error
}

// Drop sets waiting mail of a seat's inbox aside, by its positions in MAIL, so that no turn runs
// on it, and returns the records of it in DEAD. A refusal changes nothing. With any other error,
// Drop also returns the mail that it had set aside by then.
func (x *Inboxes) Drop(ctx context.Context, handle string, epoch uint64, seqs []uint64, reason string) ([]events.MailParked, error) {
	return x.submitDrop(ctx, handle, epoch, drop{seqs: seqs, reason: reason})
}

// submitDrop hands a request to the seat's loop, and waits for the result.
func (x *Inboxes) submitDrop(ctx context.Context, handle string, epoch uint64, w drop) ([]events.MailParked, error) {
	b := x.of(handle)
	if b == nil || b.main.m.Tenure.Epoch != epoch {
		return nil, errcode.New(errcode.NotHeld, "the node does not hold seat %q at epoch %d any more; try again", handle, epoch)
	}
	w.ctx, w.seqs, w.done = ctx, slices.Compact(slices.Sorted(slices.Values(w.seqs))), make(chan dropped, 1)
	late := time.NewTimer(dropFor)
	defer late.Stop()
	select {
	case b.drops <- w:
	case <-late.C:
		return nil, errcode.New(errcode.TurnRunning, "seat %q is running a turn, and drops no mail until that ends; try again, or end the turn with `tenure seat stop %s`", handle, handle)
	case <-b.done:
		return nil, errcode.New(errcode.NotHeld, "the node has just let go of seat %q; try again", handle)
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", events.ErrUnavailable, context.Cause(ctx))
	}
	d := <-w.done // the loop has it, and answers
	return d.mail, d.err
}

// serve answers a drop, in the inbox's loop. It gives up when ctx ends: a release must not wait for the
// person who drops mail.
func (b *mailbox) serve(ctx context.Context, w drop) {
	dropping, cancel := context.WithCancel(w.ctx)
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	w.ctx = context.WithValue(dropping, beating{}, ctx.Value(beating{}))
	mail, err := b.drop(w)
	w.done <- dropped{mail, err}
}

func (b *mailbox) drop(w drop) (mail []events.MailParked, err error) {
	if !b.gate.enterPaused() {
		return nil, fmt.Errorf("%w: seat %q is being handed over, or this node has not heard of the log for a while", events.ErrUnavailable, b.seat())
	}
	defer func() {
		b.reschedule(batch{}, acked)
		b.gate.leave()
	}()
	if w.expire {
		return nil, b.expire(w.ctx, w.seqs, w.reason)
	}
	msgs := make([]events.Message, len(w.seqs))
	for i, seq := range w.seqs {
		msgs[i], err = b.waiting(w.ctx, seq)
		if errcode.Is(err, errcode.UnknownMail) && b.isLost(seq) { // its record in DEAD has no content
			msgs[i] = events.Message{Stream: events.StreamMail, Seq: seq}
			continue
		}
		if err != nil {
			return nil, err
		}
	}
	if commands.DryRuns(w.ctx) {
		return nil, commands.ErrDryRun
	}
	for i, msg := range msgs {
		p, err := b.setAside(w.ctx, msg, w.reason)
		if err != nil && i > 0 {
			err = fmt.Errorf("%w: %d of %d were dropped before this: %w", events.ErrUnknown, i, len(msgs), err)
		}
		if err != nil {
			return mail, err
		}
		mail = append(mail, p)
	}
	return mail, nil
}

// waiting reads a message that is not settled.
func (b *mailbox) waiting(ctx context.Context, seq uint64) (events.Message, error) {
	msg, err := b.mail.Next(ctx, b.seat(), b.m.Box, seq)
	if _, open := b.m.Unsettled(seq); errors.Is(err, events.ErrNotFound) || err == nil && (msg.Seq != seq || !open) {
		return msg, errcode.New(errcode.UnknownMail, "no mail of %s waits at %d; `tenure inbox ls %s` lists what does", b.seat(), seq, b.seat())
	}
	if b.progress().working(seq) {
		return msg, errcode.New(errcode.TurnRunning, "seat %q is running a turn on the mail at %d; leave that out, or end the turn with `tenure seat stop %[1]s --conversation NAME`", b.seat(), seq)
	}
	return msg, err
}

// unreadBefore lists the unread mail before a position, if the cursor has room for it.
func (b *mailbox) unreadBefore(ctx context.Context, seq uint64) ([]uint64, error) {
	var seen []uint64
	p := b.progress()
	for from := p.read + 1; from < seq; {
		before, err := b.mail.Next(ctx, b.seat(), b.m.Box, from)
		if errors.Is(err, events.ErrNotFound) && b.isLost(seq) {
			break
		}
		if err != nil {
			return nil, err
		}
		if before.Seq >= seq {
			break
		}
		if seen = append(seen, before.Seq); len(seen)+p.open >= p.limit {
			return nil, &aggregates.FullError{Handle: b.seat(), Open: p.open}
		}
		from = before.Seq + 1
	}

	// Counted mail stays open even if the log lacks it now, so that the cursor does not pass over it.
	b.updateCount()
	counted := slices.DeleteFunc(slices.Clone(b.count.Between(p.read, seq)), b.notAwaited)

	return append(seen, counted...), nil
}

// setAside parks one message and settles it. What was not read yet and lies before it stays open.
func (b *mailbox) setAside(ctx context.Context, msg events.Message, reason string) (p events.MailParked, err error) {
	seen, err := b.unreadBefore(ctx, msg.Seq)
	if err != nil {
		return p, err
	}
	mail, _ := events.DecodeMail(b.worker.Subjects, msg) // what cannot be read is set aside without an id
	if len(mail.Answers().Owed) > 0 {                    // only the answer needs the requester
		if err := b.worker.identify(ctx, msg, &mail); err != nil {
			return p, err
		}
	}
	p, v := b.worker.setAside(ctx, b.m, msg, mail, reason)
	if v == deferred {
		return p, fmt.Errorf("%w: another node has the seat now, or is about to", events.ErrUnavailable)
	}
	if v == acked {
		v = b.apologize(ctx, trigger{msg.Seq, mail}, events.OutcomeFailed, p.Reason, seen)
	}
	if v != acked && v != held {
		return p, fmt.Errorf("%w: the mail may now be both set aside and in the inbox: the log did not answer, or another node has the seat now", events.ErrUnknown)
	}
	b.noteSettled(1)
	if b.count.Misses(msg.Seq) {
		b.found(msg.Seq)
	}
	if mail.ID != "" {
		b.worker.report(ctx, b.m, mail.ID, events.SkipParked, p.Reason)
	}
	return p, nil
}

// enterPaused is enter for work that is allowed while a person's pause holds the seat.
func (g *gate) enterPaused() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.holds.Lift(sagas.HoldPause).Free() {
		return false
	}
	g.busy++
	return true
}
