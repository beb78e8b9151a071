package admin

import (
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/internal/turn"
)

// serialLoad completes the load of a seat that does not read ahead, from the oldest of its unsettled mail. more
// says that there is mail beyond that.
func serialLoad(handle string, l turn.Load, mail []inbox.Waiting, cursor events.CursorSnapshot, more bool, now time.Time) *model.Load {
	l.Counted, l.Waiting = true, 0
	seen, behind := map[string]bool{}, l.Running >= max(l.Concurrency, 1)
	for _, w := range mail {
		// A conversation's first mail decides. Mail without one is a conversation of its own.
		if seen[w.Mail.Conversation] {
			continue
		}
		seen[w.Mail.Conversation] = w.Mail.Conversation != ""
		due := w.Message.At
		if f, failed := aggregates.Failure(cursor, w.Message.Seq); failed && !f.At.IsZero() {
			due = f.At.Add(aggregates.Backoff(w.Open.Attempts))
		}
		held := w.Open.Run != ""
		if !held && (w.Open.Running && w.Open.RanAt == cursor.Epoch || w.Open.Attempts > 0 && due.After(now)) {
			continue
		}
		behind = behind || held && l.Concurrency <= 1
		if l.Waiting++; l.Since.IsZero() || due.Before(l.Since) {
			l.Since = due
		}
	}
	if behind {
		l.Limit = turn.LimitConcurrency
	}
	out := loadOf(handle, l, now)
	if out.MoreWaiting = more; more && l.Waiting == 0 {
		out.WaitingConversations = nil
	}
	return out
}
