package broker

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Mailboxes reads the seats' mail from MAIL's leader, and tells one life of
// MAIL from another. It settles nothing: cursors do.
type Mailboxes struct {
	// Wakes, if not nil, has the subscriptions to wake-ups. They bring whole messages: a flood of these may
	// cost their connection, which should not be the one that renews leases.
	Wakes  Store
	store  Store
	marker newestMarker
	failed chan readPosition // one that Check has refused; see AwaitSwap
}

// A readPosition is how far a reader has come in a stream that it knew by that identity.
type readPosition struct {
	known events.StreamIdentity
	upTo  uint64
}

// NewMailboxes returns the mailboxes of the store's fleet.
func NewMailboxes(store Store) *Mailboxes {
	return &Mailboxes{store: store, failed: make(chan readPosition, 1)}
}

func (m *Mailboxes) stream() Stream { return m.store.Stream(events.StreamMail) }

// Next returns the first message of the mailbox at or after from;
// events.ErrNotFound when there is none yet.
func (m *Mailboxes) Next(ctx context.Context, handle string, box events.Mailbox, from uint64) (events.Message, error) {
	return m.stream().Next(ctx, m.store.Subjects().Mail(handle, box), from)
}

// Subscribe calls wake after mail for the mailbox was committed, from now on. Wakes may be lost with
// the connection: once it is back, wake is called without a position.
func (m *Mailboxes) Subscribe(ctx context.Context, handle string, box events.Mailbox, wake func(events.Wake)) (stop func(), err error) {
	store := m.store
	if m.Wakes != nil {
		store = m.Wakes
	}
	return store.Subscribe(ctx, m.store.Subjects().Wake(handle, box), wake)
}

// Purge removes the mailbox's messages up to the watermark: settled mail only,
// since a watermark never passes what is open or was not seen.
func (m *Mailboxes) Purge(ctx context.Context, handle string, box events.Mailbox, watermark uint64) error {
	if strings.ContainsAny(handle, "*>") {
		return m.purgeOdd(ctx, m.store.Subjects().Mail(handle, box), watermark)
	}
	return m.stream().Purge(ctx, m.store.Subjects().Mail(handle, box), watermark+1)
}

// purgeOdd removes mail that was sent to a subject with a wildcard in it, which the broker
// accepts like any other. As a purge's filter that subject would match the mail of every
// seat, so the messages under exactly that subject are deleted one by one.
func (m *Mailboxes) purgeOdd(ctx context.Context, subject string, watermark uint64) error {
	for msg, err := range follow.Walk(ctx, m.stream().Next, subject, 1, watermark) {
		if err == nil && msg.Subject == subject {
			err = m.stream().Delete(ctx, msg.Seq)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Waiting counts what is kept for each seat's mailbox, settled mail that is not
// purged yet included: a hint, one request for the whole fleet.
func (m *Mailboxes) Waiting(ctx context.Context, box events.Mailbox) (map[string]uint64, error) {
	subjects := m.store.Subjects()
	counts, err := m.stream().Subjects(ctx, subjects.Mail("*", box))
	if err != nil {
		return nil, err
	}
	waiting := make(map[string]uint64, len(counts))
	for subject, n := range counts {
		if parts := strings.Split(subject, "."); len(parts) == 4 {
			waiting[parts[2]] = n
		}
	}
	return waiting, nil
}

// Check fails with an *IdentityError when MAIL is not the stream in which a
// reader at upTo knew that identity.
func (m *Mailboxes) Check(ctx context.Context, known events.StreamIdentity, upTo uint64) error {
	err := CheckIdentity(ctx, m.store, events.StreamMail, known, upTo)
	if errors.Is(err, events.ErrSwapped) {
		select {
		case m.failed <- readPosition{known, upTo}:
		default: // one is enough
		}
	}

	return err
}

// AwaitSwap returns the *IdentityError of a Check that fails again after that time. It returns nil when ctx ends.
func (m *Mailboxes) AwaitSwap(ctx context.Context, after time.Duration) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case at := <-m.failed:
			retry.Sleep(ctx, after)
			if err := CheckIdentity(ctx, m.store, events.StreamMail, at.known, at.upTo); errors.Is(err, events.ErrSwapped) {
				return err
			}
		}
	}
}

// Advance returns MAIL's identity for a reader that knew known, the zero value
// for none, and has read up to upTo: with the newest marker at or below that. It
// fails with an *IdentityError when MAIL was recreated since.
func (m *Mailboxes) Advance(ctx context.Context, known events.StreamIdentity, upTo uint64) (events.StreamIdentity, error) {
	m.store.floors().streams.of(events.StreamMail).known.raise(upTo) // the mail may have come with a wake-up
	newest, err := m.marker.ask(ctx, m.store, events.StreamMail)
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return known, err
	}
	// If the newest marker is the one that the reader knows, the stream is the same.
	if id, is := markerOf(newest); is && newest.Seq == known.MarkerSeq && id == known.MarkerID {
		return known, nil
	}
	now, err := markerUpTo(ctx, m.store, events.StreamMail, newest, upTo)
	switch {
	case err != nil:
		return known, err
	case known == events.StreamIdentity{}:
		return now, nil
	case now.CreatedAt != known.CreatedAt:
		return known, &IdentityError{Stream: events.StreamMail, Reason: Recreated, Want: known, Have: now}
	case now.MarkerSeq > known.MarkerSeq:
		return now, nil
	case now.MarkerSeq < known.MarkerSeq && m.store.lossAccepted(): // the reader's marker is lost, so it rests on the one before
		return now, nil
	}
	return known, nil
}
