package turn

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// keys returns the keys under which the ledger may have the work on a mail, its own id first (K2).
func (w *Worker) keys(mail events.Mail) []string {
	if w.SecondKey != nil {
		if second := w.SecondKey(mail.ID); second != "" {
			return []string{mail.ID, second}
		}
	}
	return []string{mail.ID}
}

// unrecorded reports whether this node's copy proves that the ledger has none of a mail's keys.
func (w *Worker) unrecorded(ctx context.Context, in *mailbox, mail events.Mail) bool {
	return w.Unrecorded != nil && !slices.ContainsFunc(w.keys(mail), func(key string) bool {
		return !w.Unrecorded(ctx, mail.Handle, key, in.worked, in.level.at)
	})
}

// completion asks the ledger for a record under any of a mail's keys.
func (w *Worker) completion(ctx context.Context, mail events.Mail) (c events.TurnCompleted, found bool, err error) {
	for _, key := range w.keys(mail) {
		if c, found, err = w.Ledger.Completed(ctx, mail.Handle, key); found || err != nil {
			break
		}
	}
	return c, found, err
}

// underSecondKey reports whether c is the record of another mail's turn, which answered this mail too.
func (w *Worker) underSecondKey(mail events.Mail, c events.TurnCompleted) bool {
	return slices.Contains(w.keys(mail)[1:], c.EventID)
}

func (w *Worker) skipReason(d completed) events.SkipReason {
	if w.underSecondKey(d.mail, d.by) {
		return events.SkipAnsweredInThread
	}
	return events.SkipCompleted
}
