package admin_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/internal/node/admin"
	"github.com/seat-tenure/tenure/internal/turn"
)

var noon = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)

func TestSerialLoad(t *testing.T) {
	type mail struct {
		conversation string
		open         events.OpenMail
	}
	running, failed, held := events.OpenMail{Attempts: 1, Running: true, RanAt: 2}, events.OpenMail{Attempts: 8}, events.OpenMail{Run: "r1"}
	key := new("roles[].concurrency")
	for name, tc := range map[string]struct {
		running int
		mail    []mail // the first is 100 s old, and each next one a second younger
		failed  time.Duration
		more    bool
		waiting *int
		oldest  time.Duration
		limit   *string
	}{
		"at rest":                       {waiting: new(0)},
		"behind its own conversation":   {running: 1, mail: []mail{{"a", running}, {conversation: "a"}}, waiting: new(0)},
		"behind another":                {running: 1, mail: []mail{{"a", running}, {conversation: "b"}, {conversation: "b"}, {conversation: "c"}}, waiting: new(2), oldest: 99 * time.Second, limit: key},
		"without a conversation":        {running: 1, mail: []mail{{"", running}, {}, {}}, waiting: new(2), oldest: 99 * time.Second, limit: key},
		"no turn is in the way":         {mail: []mail{{conversation: "a"}}, waiting: new(1), oldest: 100 * time.Second},
		"behind a sandbox":              {mail: []mail{{"a", held}}, waiting: new(1), oldest: 100 * time.Second, limit: key},
		"not due after a failure":       {mail: []mail{{"a", failed}, {conversation: "a"}}, failed: 10 * time.Second, waiting: new(0)},
		"due again":                     {running: 1, mail: []mail{{"a", failed}, {"b", running}}, failed: 70 * time.Second, waiting: new(1), oldest: 6 * time.Second, limit: key},
		"left by the last holder":       {mail: []mail{{"a", events.OpenMail{Attempts: 1, Running: true, RanAt: 1}}}, waiting: new(1), oldest: 100 * time.Second},
		"some, and more mail":           {running: 1, mail: []mail{{"a", running}, {conversation: "b"}}, more: true, waiting: new(1), oldest: 99 * time.Second, limit: key},
		"none among what was looked at": {running: 1, mail: []mail{{"a", running}, {conversation: "a"}}, more: true},
	} {
		cursor := events.CursorSnapshot{Epoch: 2}
		if tc.failed > 0 {
			cursor.Failed = events.FailedAttempt{Seqs: []uint64{1}, At: noon.Add(-tc.failed), Epoch: 2}
		}
		var waiting []inbox.Waiting
		for i, m := range tc.mail {
			msg := events.Message{Seq: uint64(i + 1), At: noon.Add(time.Duration(i-100) * time.Second)}
			waiting = append(waiting, inbox.Waiting{Message: msg, Mail: events.Mail{Conversation: m.conversation}, Open: m.open})
		}
		want := &model.Load{RunningTurns: tc.running, Concurrency: new(1), WaitingConversations: tc.waiting, MoreWaiting: tc.more, WaitsFor: tc.limit}
		if tc.oldest > 0 {
			want.OldestWait, want.OldestWaitSeat = &tc.oldest, new("dev")
		}
		got := admin.SerialLoad("dev", turn.Load{Running: tc.running, Concurrency: 1}, waiting, cursor, tc.more, noon)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestLoadNamesTheLimit(t *testing.T) {
	for limit, want := range map[string]string{turn.LimitConcurrency: "roles[].concurrency", "seat.extra_programs": "seat.extra_programs"} {
		got := admin.LoadOf("dev", turn.Load{Counted: true, Waiting: 3, Since: noon.Add(-time.Second), Limit: limit}, noon)
		if *got.WaitsFor != want || *got.OldestWait != time.Second || *got.WaitingConversations != 3 {
			t.Errorf("%s: %+v", limit, got)
		}
	}
	if got := admin.LoadOf("dev", turn.Load{Running: 1}, noon); got.WaitingConversations != nil {
		t.Errorf("%d conversations wait for a seat that has not counted", *got.WaitingConversations)
	}
}

// TestSeatThatIsAboutToMoveDoesNotBlameItsConcurrency: its inbox is counted like that of a serial seat, but it has free places.
func TestSeatThatIsAboutToMoveDoesNotBlameItsConcurrency(t *testing.T) {
	mail := []inbox.Waiting{{}, {Open: events.OpenMail{Run: "r1"}}} // a sandbox holds up only its own conversation
	got := admin.SerialLoad("dev", turn.Load{Running: 1, Concurrency: 3}, mail, events.CursorSnapshot{}, false, noon)
	if *got.WaitingConversations != 2 || got.WaitsFor != nil {
		t.Errorf("got %+v", got)
	}
}

func TestIdleSeatOfUnknownConcurrencyDoesNotBlameIt(t *testing.T) {
	if got := admin.SerialLoad("dev", turn.Load{}, make([]inbox.Waiting, 1), events.CursorSnapshot{}, false, noon); got.WaitsFor != nil {
		t.Errorf("it waits for %s", *got.WaitsFor)
	}
}
