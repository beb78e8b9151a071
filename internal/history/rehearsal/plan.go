package rehearsal

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

// MaxTurns is how many turns one plan has at most.
const MaxTurns = 1000

// maxParallel is how many turns of a seat are rehearsed at once.
const maxParallel = 50

// Records is what a plan needs of steps.Reader.
type Records interface {
	List(ctx context.Context, q steps.Query) (list []steps.Attempt, next uint64, err error)
	Mail(ctx context.Context, handle, id string) ([]steps.Attempt, error)
}

// A Chosen is a past turn in a plan.
type Chosen struct {
	EventID      string
	Conversation string
	At           time.Time
	Skipped      string // why it cannot be rehearsed, if that is known already

	workKey string
	usage   events.Usage
}

func chosen(a steps.Attempt) (_ Chosen, over bool) {
	end, _ := a.End()
	ofPerson := end.Took == 0 && end.Usage == events.Usage{} // no agent ran; see turn.PersonTurn
	if outcome.OfAttempt(end) == "" || len(a.EventIDs) == 0 || ofPerson {
		return Chosen{}, false
	}
	return Chosen{EventID: a.EventIDs[0], Conversation: a.Conversation, At: a.Began, workKey: a.WorkKey, usage: end.Usage}, true
}

// Newest returns the last so many turns of a seat, or of one of its conversations, newest first. completed are the newest
// completions of the same choice. They name the turns in that span that have no record any more, which do not count.
func Newest(ctx context.Context, records Records, handle, conversation string, last int, completed []projections.Completion) ([]Chosen, error) {
	var turns []Chosen
	seen := map[string]bool{}
	q := steps.Query{Handle: handle, Conversation: conversation}
	for more := true; more && len(turns) < last; more = q.Before > 0 {
		q.Limit = last - len(turns)
		page, next, err := records.List(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, a := range page {
			if c, over := chosen(a); over && !seen[a.WorkKey] {
				turns, seen[a.WorkKey] = append(turns, c), true
			}
		}
		q.Before = next
	}
	turns = newestOf(turns, last)
	var since time.Time
	if len(turns) == last {
		since = turns[last-1].At
	}
	for _, c := range completed {
		if seen[c.WorkKey] || c.Attempts == 0 || c.Detail != nil && c.Detail.Person != "" { // the last two ran no agent
			continue
		}
		gone := Chosen{EventID: c.EventID, At: c.At, Skipped: errGone.Error()}
		if c.Detail != nil {
			gone.Conversation = c.Detail.Conversation
			if !c.Detail.Began.IsZero() {
				gone.At = c.Detail.Began
			}
		}
		if c.Erased {
			gone.Skipped = errErased.Error()
		}
		if gone.At.After(since) {
			turns = append(turns, gone)
		}
	}
	return newestOf(turns, len(turns)), nil
}

// OnMail is Newest for the turns on certain mail, of which the first are taken.
func OnMail(ctx context.Context, records Records, handle string, last int, mail []string) ([]Chosen, error) {
	var turns []Chosen
	for _, id := range mail {
		if len(turns) == last {
			break
		}
		c := Chosen{EventID: id, Skipped: errGone.Error()}
		attempts, err := records.Mail(ctx, handle, id)
		if errors.Is(err, steps.ErrTooLarge) {
			c.Skipped, attempts = errCut.Error(), nil
		} else if err != nil {
			return nil, err
		}
		for _, a := range attempts {
			if one, over := chosen(a); over {
				c = one
			}
		}
		if !slices.ContainsFunc(turns, func(other Chosen) bool { return other.EventID == c.EventID }) {
			turns = append(turns, c)
		}
	}
	return newestOf(turns, last), nil
}

func newestOf(turns []Chosen, n int) []Chosen {
	slices.SortStableFunc(turns, func(a, b Chosen) int { return b.At.Compare(a.At) })
	return turns[:min(len(turns), n)]
}

// Estimate returns what the turns used, at the price of the draft's model. Without a price it is what they cost then, if the
// model is the same.
func Estimate(turns []Chosen, draft, inForce company.Role) events.Usage {
	model := draft.Runner.Models()[0]
	tally := budget.Tally{Price: model.Price}
	if tally.Price == nil {
		tally.Price = draft.Price
	}
	var then events.Usage
	for _, t := range turns {
		// No request is in the provider's cache any more.
		tally.Add(budget.Report{Input: t.usage.Input, Output: t.usage.Output})
		then = budget.Sum(then, t.usage)
	}
	old := inForce.Runner.Models()
	if tally.Price == nil && len(old) > 0 && old[0].Name == model.Name && old[0].Provider.Name == model.Provider.Name {
		return then
	}
	return tally.Total()
}

// Parallel returns how many turns of a role are rehearsed at once. Customers keep half of its provider's concurrency.
func Parallel(draft company.Role, inForce company.Company) int {
	return min(maxParallel, cmp.Or(provider.LimitAside(draft.Runner.Models()[0].Provider, inForce), maxParallel))
}
