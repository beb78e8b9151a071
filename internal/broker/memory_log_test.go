package broker_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

func appendMail(t *testing.T, conn *broker.Memory, handle, id string) uint64 {
	t.Helper()
	w := events.Write{Subject: conn.Subjects().Mail(handle, events.Inbox), Header: events.Header{"Nats-Msg-Id": {id}}}
	seq, err := conn.Stream(events.StreamMail).Append(t.Context(), w)
	if err != nil {
		t.Fatal(err)
	}
	return seq
}

// A follower skips what it has searched already, but not in a log that was restored since.
func TestMemoryFollowerSearchesARestoredLogAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := inMemory(t)
		first := appendMail(t, conn, "bob", "1")
		appendMail(t, conn, "bob", "2")
		var got []uint64
		go func() {
			filters := []string{conn.Subjects().Mail("ada", events.Inbox)}
			err := conn.Stream(events.StreamMail).Follow(t.Context(), 1, filters, func(msgs []events.Message, _ bool) error {
				for _, m := range msgs {
					got = append(got, m.Seq)
				}
				return nil
			})
			wantErr(t, "the follower's end", err, context.Canceled)
		}()
		synctest.Wait()
		conn.Restore(events.StreamMail, first)
		want := []uint64{appendMail(t, conn, "ada", "3")}
		synctest.Wait()
		if !slices.Equal(got, want) {
			t.Errorf("followed %v, want %v", got, want)
		}
	})
}

// An id counts for two minutes from its own message, whenever the log last forgot old ids.
func TestMemoryForgetsAnIDAfterTheWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := inMemory(t)
		appendMail(t, conn, "ada", "early")
		conn.StepClock(time.Minute)
		first := appendMail(t, conn, "ada", "id")
		conn.StepClock(90 * time.Second)
		if again := appendMail(t, conn, "ada", "id"); again != first {
			t.Errorf("within the window it was stored again, at %d", again)
		}
		conn.StepClock(30 * time.Second)
		if again := appendMail(t, conn, "ada", "id"); again == first {
			t.Error("after the window it was taken for a repeat")
		}
	})
}
