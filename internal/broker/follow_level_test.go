package broker_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// TestFollowSaysThatItIsBehind proves that a reader whose consumer is held up, here by
// the broker's own command, is told so, though nothing that it reads was written: it
// cannot know that.
func TestFollowSaysThatItIsBehind(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	store := b.Store(0)
	nc := dial(t, b.Server(0).NodeURL())
	ask := func(request string, body any) (answer struct{ Consumers []string }) {
		t.Helper()
		data, _ := json.Marshal(body)
		m, err := nc.Request("$JS.API.CONSUMER."+request, data, enough)
		if err != nil || json.Unmarshal(m.Data, &answer) != nil {
			t.Fatalf("%s: %v", request, err)
		}
		return answer
	}
	s, name := store.Stream(events.StreamFleet), store.Subjects().StreamName(events.StreamFleet)
	pause := func(until time.Time) {
		for _, consumer := range ask("NAMES."+name, struct{}{}).Consumers {
			ask(fmt.Sprintf("PAUSE.%s.%s", name, consumer), map[string]any{"pause_until": until})
		}
	}
	told, ended := make(chan bool, 100), make(chan error, 1)
	go func() {
		ended <- s.Follow(t.Context(), 1, []string{grammar.Host("ada"), grammar.FleetLog()}, func(_ []events.Message, level bool) error {
			told <- level
			return nil
		})
	}()
	// until waits for the reader to be told so, while others write what it does not read.
	until := func(want bool) {
		t.Helper()
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for end := time.After(enough); ; {
			select {
			case level := <-told:
				if level == want {
					return
				}
			case <-tick.C: // as a node's log clock asks
				mustAppend(t, s, write(grammar.Host("bob"), "", nil))
				if _, err := s.Info(t.Context()); err != nil {
					t.Fatal(err)
				}
			case err := <-ended:
				t.Fatal(err)
			case <-end:
				t.Fatalf("the reader was never told %v", want)
			}
		}
	}
	until(true)
	pause(time.Now().Add(time.Hour))
	until(false)
	pause(time.Now().Add(-time.Hour))
	until(true)
}

// TestFollowHearsNothing proves that a reader is told that it may be behind before its consumer is
// given up, here one whose server does not get what it is asked for.
func TestFollowHearsNothing(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	store := b.Store(0)
	hear(t, dial(t, b.Server(0).NodeURL()), "lost.>")
	restore, err := b.Redirect(0, "$JS.API.CONSUMER.MSG.NEXT.>", "lost.>")
	if err != nil {
		t.Fatal(err)
	}
	defer restore()
	var told []bool
	err = store.Stream(events.StreamFleet).Follow(t.Context(), 1, nil, func(_ []events.Message, level bool) error {
		if told = append(told, level); len(told) == 3 {
			return errEnough
		}
		return nil
	})
	if wantErr(t, "Follow", err, errEnough); !slices.Equal(told, []bool{true, false, true}) {
		t.Errorf("the reader was told %v, want true, false and, by the next consumer, true", told)
	}
}
