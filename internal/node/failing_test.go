package node_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestFailingSeatsAreFollowed proves that a node which is asked again for the failing seats has seen
// what became of them since.
func TestFailingSeatsAreFollowed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{h}, 1)
		failed := events.FailedAttempt{Seqs: []uint64{7}, Attempt: 1, Why: "no key", Epoch: 1}
		cursor := func(handle string, failed events.FailedAttempt) events.Write {
			body := events.CursorBody{Handle: handle, Mailbox: events.Inbox, CursorSnapshot: events.CursorSnapshot{Epoch: 1, Owner: "a:00000001", Read: 9, Failed: failed}}
			w, err := events.Encode(h.Store.Subjects(), events.Meta{ID: "id", Command: "id", Time: time.Now()}, events.CursorSettled{CursorBody: body})
			if err != nil {
				t.Fatal(err)
			}
			return w
		}
		foreign := events.Write{Subject: h.Store.Subjects().Cursor("gil", events.Inbox), Data: []byte("not ours")}
		for _, step := range []struct {
			write events.Write
			want  []string
		}{
			{cursor("ada", failed), []string{"ada"}},
			{cursor("bob", failed), []string{"ada", "bob"}},
			{cursor("ada", events.FailedAttempt{}), []string{"bob"}},
			{foreign, []string{"bob", "gil"}},
		} {
			if _, err := h.Store.Stream(events.StreamCursor).Append(t.Context(), step.write); err != nil {
				t.Fatal(err)
			}
			got, err := h.Deps().Inboxes.Failing(t.Context())
			if slices.Sort(got); err != nil || !slices.Equal(got, step.want) {
				t.Errorf("got %v, %v, want %v", got, err, step.want)
			}
		}
	})
}
