package conversation

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

// Records reads the record of turns; steps.Reader does.
type Records interface {
	List(ctx context.Context, q steps.Query) (list []steps.Attempt, next uint64, err error)
	Mail(ctx context.Context, handle, id string) ([]steps.Attempt, error)
	Work(ctx context.Context, handle, conversation, workKey string) ([]steps.Attempt, error)
}

const (
	listedAtOnce = 100 // attempts
	// completedWithin is how long after its record a turn's completion may still be on its way to a view.
	completedWithin = time.Hour
)

// Older is a turn whose completion has expired.
type Older struct {
	projections.Completion        // as the record has it, so without Position and Next
	Record                 uint64 // position in TURNS
	Mail                   []events.Mail
	Suspended              bool // other mail continued its work
}

// OlderTurns returns the turns of a conversation of which only the record is kept, newest first, and before a position
// in TURNS unless that is 0. next is the position before which they go on, or 0. A page may be short although they do.
func OlderTurns(ctx context.Context, views Views, records Records, id ID, before uint64, limit int) (turns []Older, next uint64, err error) {
	var attempts []steps.Attempt
	if id.Key == "" {
		attempts, err = records.Mail(ctx, id.Handle, id.Mail)
		slices.Reverse(attempts)
	} else {
		attempts, next, err = records.List(ctx, steps.Query{Handle: id.Handle, Conversation: id.Key, Before: before, Limit: listedAtOnce})
	}
	if errors.Is(err, steps.ErrTooLarge) {
		return nil, 0, nil
	}
	if err == nil {
		err = views(ctx, func(v View) (err error) {
			attempts, err = withoutCompletion(v, attempts)
			return err
		})
	}
	if err != nil {
		return nil, 0, err
	}
	if len(attempts) > limit {
		attempts, next = attempts[:limit], attempts[limit].Position+1
	}
	for _, a := range attempts {
		whole, err := records.Work(ctx, a.Handle, a.Conversation, a.WorkKey) // a listed attempt lacks its mail and its reply
		if err != nil && !errors.Is(err, steps.ErrTooLarge) {
			return nil, 0, err
		}
		if i := slices.IndexFunc(whole, func(w steps.Attempt) bool { return w.Run == a.Run }); i >= 0 && err == nil {
			a = whole[i]
		}
		end, _ := a.End()
		mail, _ := outcome.MailOf(a)
		turns = append(turns, Older{completionOf(a), a.Position, mail, outcome.OfAttempt(end) == outcome.Suspended})
	}
	return turns, next, nil
}

// withoutCompletion returns the attempts that ended work whose completion has expired, the first one for each work.
func withoutCompletion(v View, attempts []steps.Attempt) (left []steps.Attempt, _ error) {
	for _, a := range attempts {
		end, _ := a.End()
		repeated := slices.ContainsFunc(left, func(other steps.Attempt) bool { return other.WorkKey == a.WorkKey })
		if repeated || len(a.EventIDs) == 0 || outcome.OfAttempt(end) == "" || time.Since(end.At) < completedWithin {
			continue
		}
		_, kept, err := v.Completion(a.Handle, slices.Max(a.EventIDs))
		if err != nil {
			return nil, err
		}
		if !kept {
			left = append(left, a)
		}
	}
	return left, nil
}

// completionOf returns what the completion of an attempt that ended its work said.
func completionOf(a steps.Attempt) projections.Completion {
	end, _ := a.End()
	c := projections.Completion{
		Handle: a.Handle, EventID: slices.Max(a.EventIDs), EventIDs: a.EventIDs, WorkKey: a.WorkKey, Epoch: a.Epoch, Owner: a.Owner,
		Outcome: events.OutcomeDone, Attempts: a.Attempt, Reply: end.Output, ReplyBytes: len(end.Output), At: end.At,
		Detail: &events.TurnDetail{Chains: a.Chains, Conversation: a.Conversation, Began: a.Began, Usage: end.Usage},
	}
	switch outcome.OfAttempt(end) {
	case outcome.Stopped:
		c.Outcome = events.OutcomeStopped
	case outcome.Failed:
		c.Outcome, c.Why = events.OutcomeFailed, end.Error
	default:
	}
	if len(c.Reply) > projections.MaxReply {
		c.Reply = nil
	}
	mail, _ := outcome.MailOf(a)
	for _, m := range mail {
		d := c.Detail
		d.Type, d.Name = cmp.Or(d.Type, m.Type), cmp.Or(d.Name, m.SenderName)
		if from := m.Author(); from != "" && !slices.Contains(d.From, from) {
			d.From = append(d.From, from)
		}
	}
	return c
}
