package turn

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
)

// InheritedPosts calls found for each reply whose mail an earlier tenure has completed and left open, with that mail's position.
// The reply may have been delivered already.
func (x *Inboxes) InheritedPosts(ctx context.Context, handle string, found func(d Delivery, seq uint64)) error {
	b := x.of(handle)
	if b == nil {
		return fmt.Errorf("%w: the inbox of %s is not up", events.ErrUnavailable, handle)
	}

	for _, o := range b.main.cursor().Open {
		if !lane.Unfinished(o) || o.RanAt >= b.main.m.Tenure.Epoch {
			continue
		}

		d, owed, err := b.main.owedPost(ctx, o.Seq)
		if silent(err) || ctx.Err() != nil { // a record that cannot be read must not stop the posts of all conversations
			return cmp.Or(err, context.Cause(ctx))
		}
		if owed {
			found(d, o.Seq)
		}
	}

	return nil
}

// owedPost reads the reply to the open mail at seq. Any goroutine may call it.
func (b *mailbox) owedPost(ctx context.Context, seq uint64) (_ Delivery, owed bool, _ error) {
	w := b.worker
	msg, err := b.mail.Next(ctx, b.seat(), events.Inbox, seq)
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return Delivery{}, false, err
	}

	mail, unreadable := w.decode(msg)
	if msg.Seq != seq || unreadable != nil || w.erased(b.seat(), []string{mail.ID}, []string{mail.Baggage.Chain}) {
		return Delivery{}, false, nil //nolint:nilerr // such mail gets no reply
	}

	c, done, err := w.completion(ctx, mail)

	return b.address(Delivery{Completion: c}, mail), done && w.posts(mail, c), err
}
