package email

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
)

// No mail stays open for the notice of a refusal. So the position lists the message until its notice has ended, and the
// seat's next holder starts that again. The reader never waits for a notice, so refusals cannot hold up other messages.

const (
	maxRefused     = 256          // the oldest give way; their notices go on for as long as this node does
	refusedFor     = 24 * 60 * 60 // as long as the outbox tries
	noticeInterval = time.Minute  // between two looks at the notices
)

// owe lists a refusal last.
func (p *position) owe(refusal events.EmailRefusal) {
	p.settle(refusal.Key)
	p.Refused = append(p.Refused[max(len(p.Refused)+1-maxRefused, 0):], refusal)
}

// settle takes a refusal off the list.
func (p *position) settle(key string) {
	p.Refused = slices.DeleteFunc(p.Refused, func(r events.EmailRefusal) bool { return r.Key == key })
}

func (p *position) owes(key string) bool {
	return slices.ContainsFunc(p.Refused, func(r events.EmailRefusal) bool { return r.Key == key })
}

// refuse begins to tell a sender. The caller must save the position.
func (r *reader) refuse(ctx context.Context, m listed, h Heading, kind string) {
	if r.at.lost(m, h) { // she may have been told
		return
	}
	r.at.owe(events.EmailRefusal{UID: m.uid, Key: h.Key, Kind: kind, Since: time.Now().Unix()})
	r.forgetNotices()
	r.Notices.Notify(ctx, r.notice(h, kind))
}

// notice returns the post that refuses a message, and keeps it while the position lists the message.
func (r *reader) notice(h Heading, kind string) channel.Post {
	r.notices[h.Key] = channel.Post{Seat: r.seat(), Kind: kind, ID: h.mailID(), To: h.replyAddress()}
	return r.notices[h.Key]
}

func (r *reader) forgetNotices() {
	maps.DeleteFunc(r.notices, func(key string, _ channel.Post) bool { return !r.at.owes(key) })
}

// tellRefused sees to it that the listed notices are under way, and takes those off the list that have ended.
func (r *reader) tellRefused(ctx context.Context) error {
	if len(r.at.Refused) == 0 || time.Now().Before(r.noticeAt) {
		return nil
	}
	defer func() { r.noticeAt = time.Now().Add(noticeInterval) }()
	for _, refusal := range slices.Clone(r.at.Refused) {
		ended, err := r.tell(ctx, refusal)
		if err != nil {
			r.at.owe(refusal) // so that the others go first next time
			return errors.Join(fmt.Errorf("refused message %d: %w", refusal.UID, err), r.save(ctx))
		}
		if ended {
			r.at.settle(refusal.Key)
			r.unsaved++
		}
	}
	r.forgetNotices()
	return r.flush(ctx)
}

// tell reports whether nothing is left to do about a refusal. After an error the connection must be given up.
func (r *reader) tell(ctx context.Context, refusal events.EmailRefusal) (ended bool, _ error) {
	if time.Now().Unix() >= refusal.Since+refusedFor {
		return true, nil
	}
	post, known := r.notices[refusal.Key]
	if !known {
		m, err := r.folder.fetch(refusal.UID, headBytes, commandTimeout)
		if err != nil && !errors.Is(err, errGone) {
			return false, err
		}
		h := ParseHeading(m.raw).forAccount(r.account)
		if h.Key != refusal.Key {
			r.Log.Warn("email_refusal_untold", "seat", r.seat(), "uid", refusal.UID, "do", "nothing: the message has left the folder, so its sender is unknown")
			return true, nil
		}
		post = r.notice(h, refusal.Kind)
	}
	r.Notices.Notify(ctx, post)           // Post would wait a moment for each notice that it starts
	again, _ := r.Notices.Post(ctx, post) // the outbox logs a notice that it gives up
	return again.IsZero(), nil
}
