package broker_test

import (
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/broker/natstest"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/level/leveltest"
)

// A purge of all subjects of TURNS takes another path through NATS, and must end as any other does.
func TestPurgeOfAllTurns(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(testing.TB) *natstest.Brokers{"R1": natstest.R1, "R3": natstest.R3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := start(t).Store(0)
			leveltest.Raise(t, store)
			turns := store.Stream(events.StreamTurns)
			subject := func(i int) string { return store.Subjects().Turns("s", "c", fmt.Sprint(i), events.PartEnded) }

			for i := 1; i <= 10; i++ {
				if _, err := turns.Append(t.Context(), events.Write{Subject: subject(i), Data: []byte("{}")}); err != nil {
					t.Fatal(err)
				}
			}

			all := store.Subjects().Prefix() + ".turns.>"
			for _, c := range []struct {
				filter             string
				below, first, left uint64
			}{
				{all, 1, 1, 10},
				{all, 4, 4, 7},
				{all, 2, 4, 7},
				{subject(6), 9, 4, 6},
				{all, 6, 7, 4},
				{all, 10, 10, 1},
				{all, 100, 11, 0},
			} {
				if err := turns.Purge(t.Context(), c.filter, c.below); err != nil {
					t.Fatal(err)
				}

				info, err := turns.Info(t.Context())
				if err != nil || info.First != c.first || info.Messages != c.left || info.Last != 10 {
					t.Fatalf("after %+v: %+v, %v", c, info, err)
				}
			}
		})
	}
}
