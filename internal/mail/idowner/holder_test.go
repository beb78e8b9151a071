package idowner_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/mail/idowner"
)

func TestADeposedLeaderHidesNoParkedMailFromANewHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		former := seattest.New(t, 15*time.Second).Conn
		former.Cluster()
		park := func(key string) uint64 {
			header := events.Header{"ce-type": {"parked"}, "schema-version": {"1"}}
			seq, err := former.Stream(events.StreamDead).Append(t.Context(), events.Write{Subject: former.Subjects().Dead("ada", key), Header: header})
			if err != nil {
				t.Fatal(err)
			}
			return seq
		}

		park("first")
		store := former.Peer()
		healed := time.Now().Add(100 * time.Millisecond)
		store.Depose(events.StreamDead, func() bool { return time.Now().Before(healed) })
		newest := park("second")
		broker.NewLog(store).Inherit(1)

		holder := &idowner.Holder{
			Records: idowner.Records{Subjects: store.Subjects()},
			Dead:    broker.FactsOf(store, events.StreamDead),
			Parks:   func() uint64 { return 0 },
		}
		if end, err := idowner.End(holder, t.Context(), "ada", 2); err != nil || end < newest {
			t.Errorf("got %d, %v, want at least %d", end, err, newest)
		}
		if end, err := idowner.End(holder, t.Context(), "bob", 2); err != nil || end != 0 {
			t.Errorf("a seat that has parked nothing: got %d, %v", end, err)
		}
	})
}
