package rehearsal_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

// shelf has attempts, newest first, and lists one on each page.
type shelf struct {
	all   []steps.Attempt
	reads int
}

func (s *shelf) List(_ context.Context, q steps.Query) ([]steps.Attempt, uint64, error) {
	s.reads++
	return s.all[q.Before : q.Before+1], (q.Before + 1) % uint64(len(s.all)), nil
}

func (s *shelf) Mail(_ context.Context, _, id string) ([]steps.Attempt, error) {
	s.reads++
	found := slices.DeleteFunc(slices.Clone(s.all), func(a steps.Attempt) bool { return a.WorkKey != id })
	return found, map[string]error{"huge": steps.ErrTooLarge, "unread": events.ErrUnavailable}[id]
}

func endedAt(second int64, id, outcome string, took events.Millis) steps.Attempt {
	a := attemptOf(events.TurnStep{Kind: events.StepEnded, Outcome: outcome, Took: took})
	a.WorkKey, a.EventIDs, a.Began = id, []string{id}, time.Unix(second, 0)
	return a
}

func namesOf(turns []rehearsal.Chosen) (names []string) {
	for _, c := range turns {
		if c.Skipped != "" {
			c.EventID += ": " + c.Skipped
		}
		names = append(names, c.EventID)
	}
	return names
}

func TestThePlanHasEachTurnOfTheAgentOnce(t *testing.T) {
	noMail := endedAt(7, "no mail", "completed", 1)
	noMail.EventIDs = nil
	records := &shelf{all: []steps.Attempt{
		endedAt(9, "runs", "", 1), endedAt(8, "person", "completed", 0), noMail,
		endedAt(6, "twice", "completed", 1), endedAt(5, "twice", "completed", 1), endedAt(2, "old", "completed", 1), endedAt(1, "older", "completed", 1),
	}}
	completion := func(second int64, id string, change func(*projections.Completion)) (c projections.Completion) {
		c.EventID, c.WorkKey, c.At, c.Attempts = id, id, time.Unix(second, 0), 1
		change(&c)
		return c
	}
	got, err := rehearsal.Newest(t.Context(), records, "support", "", 2, []projections.Completion{
		completion(8, "person", func(c *projections.Completion) { c.Detail = &events.TurnDetail{Person: "ada"} }),
		completion(7, "dropped", func(c *projections.Completion) { c.Attempts = 0 }),
		completion(6, "twice", func(*projections.Completion) {}),
		completion(4, "erased", func(c *projections.Completion) { c.Erased = true }),
		completion(1, "too old", func(*projections.Completion) {}),
	})
	if want := []string{"twice", "erased: " + rehearsal.ErrErased.Error(), "old"}; err != nil || !slices.Equal(namesOf(got), want) || records.reads != 6 {
		t.Errorf("got %q, %v after %d pages", namesOf(got), err, records.reads)
	}
}

func TestAPlanOnCertainMail(t *testing.T) {
	records := &shelf{all: []steps.Attempt{endedAt(3, "huge", "completed", 1), endedAt(2, "a", "completed", 1), endedAt(1, "b", "completed", 1)}}
	got, err := rehearsal.OnMail(t.Context(), records, "support", 3, []string{"a", "a", "huge", "gone", "b"})
	want := []string{"a", "huge: " + rehearsal.ErrCut.Error(), "gone: " + rehearsal.ErrGone.Error()}
	if err != nil || !slices.Equal(namesOf(got), want) || records.reads != 4 {
		t.Errorf("got %q, %v after %d reads", namesOf(got), err, records.reads)
	}
	if _, err := rehearsal.OnMail(t.Context(), records, "support", 1, []string{"unread"}); !errors.Is(err, events.ErrUnavailable) {
		t.Errorf("a record that cannot be read: %v", err)
	}
}
