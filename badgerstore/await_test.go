package badgerstore_test

import (
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/projections"
)

// awaiting begins to wait for the completion of e1, and returns once the store knows that.
func awaiting(t *testing.T, s *badgerstore.Store) (result func() projections.Completion) {
	t.Helper()
	var c projections.Completion
	ended := make(chan error, 1)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	go func() {
		var err error
		c, err = s.AwaitCompletion(ctx, "dev", "e1")
		ended <- err
	}()

	err := poll.For(ctx, time.Minute, time.Millisecond, func() error {
		if !s.Awaited("dev", "e1") {
			return errors.New("nobody waits")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	return func() projections.Completion {
		t.Helper()
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		return c
	}
}

// A caller who waits gets the completion without a read. It must be what the view has.
func TestAnAwaitedCompletionIsTheViewsRow(t *testing.T) {
	turn := func(seq uint64, id string, edit func(*events.TurnCompleted)) events.Recorded {
		e := completed(seq, "dev", id).Event.(events.TurnCompleted)
		e.Reply = json.RawMessage(`{"text":"<secret>"}`)
		e.Detail = &events.TurnDetail{Conversation: "c", From: []string{"ada"}, Began: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}
		edit(&e)
		return record(work, seq, e)
	}
	plain := []events.Recorded{turn(1, "e1", func(*events.TurnCompleted) {})}
	erasure := func(found events.ErasureFound) []events.Event {
		found.ID = "era"
		return []events.Event{events.ErasureRequested{ID: "era", Kind: events.EraseSender, Subject: "s", By: "ops", Reason: "r"}, found}
	}

	for name, c := range map[string]struct {
		before []events.Event // of FLEET
		batch  []events.Recorded
		holds  func(projections.Completion) bool
	}{
		"a reply": {nil, plain, func(c projections.Completion) bool { return strings.Contains(string(c.Reply), "secret") }},
		"long texts": {nil, []events.Recorded{turn(1, "e1", func(e *events.TurnCompleted) {
			e.Why = strings.Repeat("é", 2000)
			e.Reply = json.RawMessage(`"` + strings.Repeat("a", projections.MaxReply) + `"`)
		})}, func(c projections.Completion) bool { return c.Reply == nil && len(c.Why) < 2000 }},
		"skipped": {
			[]events.Event{events.TriggerSkipped{Handle: "dev", Epoch: 1, Owner: nodeA, EventID: "e1", Why: events.SkipCompleted}},
			plain, func(c projections.Completion) bool { return c.Skipped },
		},
		"erased before": {
			erasure(events.ErasureFound{Mail: []string{events.MailToken("dev", "e1")}, WorkUpTo: 9}),
			plain, func(c projections.Completion) bool { return c.Erased },
		},
		"erased by its chain": {
			erasure(events.ErasureFound{Chains: []string{events.ChainToken("hers")}}),
			[]events.Recorded{
				turn(1, "e1", func(e *events.TurnCompleted) { e.EventIDs, e.Detail.Chains = []string{"e1", "e2"}, []string{"hers"} }),
				turn(2, "e2", func(e *events.TurnCompleted) { e.EventIDs, e.Detail.Chains = []string{"e1", "e2"}, []string{"hers"} }),
			},
			func(c projections.Completion) bool { return c.Erased },
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t, t.TempDir(), options(&lines{}, streams.Projected()...))
			sources := map[events.Stream]*source{}
			for _, st := range streams.Projected() {
				sources[st] = newSource(st)
			}
			for i, e := range c.before {
				sources[fleet].append(record(fleet, uint64(i+1), e))
			}
			for _, src := range sources {
				project(t, s, src)
			}
			<-s.Ready()

			result := awaiting(t, s)
			sources[work].append(c.batch...)
			got := result()
			stored, err := s.AwaitCompletion(t.Context(), "dev", "e1")
			if err != nil || !reflect.DeepEqual(got, stored) || !c.holds(got) {
				t.Errorf("the caller got %+v; the view has %+v, %v", got, stored, err)
			}
		})
	}
}

// While FLEET is not served, a caller is told nothing from its rows.
func TestAnAwaitedCompletionHasNothingOfACopyThatIsNotServed(t *testing.T) {
	s := open(t, t.TempDir(), options(&lines{}, streams.Projected()...))
	skipped := events.TriggerSkipped{Handle: "dev", Epoch: 1, Owner: nodeA, EventID: "e1", Why: events.SkipCompleted}
	if err := s.Update(func(rows projections.Rows) error { return projections.Apply(rows, record(fleet, 1, skipped)) }); err != nil {
		t.Fatal(err)
	}
	src := newSource(work, completed(1, "dev", "e0"))
	project(t, s, src)
	if _, err := s.AwaitCompletion(t.Context(), "dev", "e0"); err != nil {
		t.Fatal(err)
	}

	result := awaiting(t, s)
	src.append(completed(2, "dev", "e1"))
	if got := result(); got.Position != 2 || got.Skipped {
		t.Errorf("got %+v", got)
	}
}
