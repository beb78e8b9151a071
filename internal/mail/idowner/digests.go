package idowner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// keyTimeout bounds the one read of the key that a process makes.
const keyTimeout = 2 * time.Second

// Digests makes the digests of completions, and compares mail with them. The zero value makes none, and goes by whom a
// completion names.
type Digests struct {
	// Key returns the fleet's key. Once it has succeeded, it does no I/O.
	Key func(context.Context) ([]byte, error)
	// Attempts returns the records of the turns on a mail.
	Attempts func(ctx context.Context, handle, id string) ([]steps.Attempt, error)
}

func (d Digests) key(ctx context.Context) (mailid.Key, error) {
	if d.Key == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, keyTimeout)
	defer cancel()

	return d.Key(ctx)
}

// Of returns the digests of mail, by id. It is nil if the key cannot be read, because work that is done must be recorded.
func (d Digests) Of(ctx context.Context, mail ...events.Mail) map[string]events.MailDigests {
	key, err := d.key(ctx)
	if err != nil || key == nil {
		return nil
	}

	all := make(map[string]events.MailDigests, len(mail))
	for _, m := range slices.Backward(mail) { // the first with an id counts
		all[m.ID] = key.Digests(m.Handle, m.ID, mailid.Of(m))
	}

	return all
}

// AgainstRecord returns what a completion says to the owner o. If it has no digest of its mail's data, the record of its
// turn may have the data itself.
func (d Digests) AgainstRecord(ctx context.Context, o mailid.Owner, c events.TurnCompleted) (_ mailid.Verdict, err error) {
	var key mailid.Key
	if c.Digests.Owner != "" {
		if key, err = d.key(ctx); err != nil {
			return mailid.Unknown, fmt.Errorf("%w: %s", ErrOwnerUnread, err.Error())
		}
	}

	v := o.AgainstRecord(key, c)
	if v != mailid.Unproven || c.Erased || d.Attempts == nil {
		return v, nil
	}

	attempts, err := d.Attempts(ctx, c.Handle, c.EventID)
	if err != nil && !errors.Is(err, steps.ErrTooLarge) { // a refusal would have the sender repeat the work under a new id
		return mailid.Unknown, fmt.Errorf("%w: %s", ErrOwnerUnread, err.Error())
	}

	first := o
	if first.Content = recordedContent(attempts, c); first.Content == "" {
		return mailid.Unproven, nil
	}

	return o.Against(first, true), nil
}

// recordedContent returns the content of the mail that c completes, or "" if no record has that mail whole.
func recordedContent(attempts []steps.Attempt, c events.TurnCompleted) string {
	for _, a := range slices.Backward(attempts) {
		if a.WorkKey != c.WorkKey || a.Epoch != c.Epoch {
			continue
		}

		for _, s := range a.Steps {
			var m struct {
				ID          string
				Data        json.RawMessage
				Attachments []events.Attachment
			}
			whole := s.Kind == events.StepMail && !s.Cut && !s.Redacted
			if whole && json.Unmarshal(s.Input, &m) == nil && m.ID == c.EventID {
				return mailid.ContentOf(m.Data, m.Attachments)
			}
		}
	}

	return ""
}
