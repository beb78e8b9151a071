package graph_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
)

// TestLastError: what failed last is told with what becomes of it, and when the mail is tried
// again unless the seat starts no turn; what the log does not say is unknown and no error of
// the rest.
func TestLastError(t *testing.T) {
	t.Parallel()
	failed := func(open ...events.OpenMail) inbox.Cursor {
		return inbox.Cursor{CursorSnapshot: events.CursorSnapshot{
			Read: 9, Open: open, Failed: events.FailedAttempt{Seqs: []uint64{7}, Attempt: 3, Why: "no such file", At: start.Add(time.Minute)},
		}}
	}
	elsewhere := failed(events.OpenMail{Seq: 7, Attempts: 20})
	elsewhere.Failed.At = start // before this holder had the seat
	const why = `"why":"no such file","at":"2030-01-02T03:05:05Z","attempt":3,`
	for name, tc := range map[string]struct {
		room   mailroom
		paused bool
		want   string
	}{
		"none":    {mailroom{}, false, `{"state":"NONE","why":null,"at":null,"attempt":null,"nextAttempt":null,"mailSequence":null}`},
		"waiting": {mailroom{cursor: failed(events.OpenMail{Seq: 7, Attempts: 3})}, false, `{"state":"WAITING",` + why + `"nextAttempt":"2030-01-02T03:05:07Z","mailSequence":"7"}`},
		"moved":   {mailroom{cursor: elsewhere}, false, `{"state":"WAITING",` + strings.Replace(why, "05:05", "04:05", 1) + `"nextAttempt":"2030-01-02T03:05:14Z","mailSequence":"7"}`},
		"paused":  {mailroom{cursor: failed(events.OpenMail{Seq: 7, Attempts: 3})}, true, `{"state":"WAITING",` + why + `"nextAttempt":null,"mailSequence":"7"}`},
		"running": {mailroom{cursor: failed(events.OpenMail{Seq: 7, Attempts: 4, Running: true})}, false, `{"state":"RUNNING",` + why + `"nextAttempt":null,"mailSequence":"7"}`},
		"settled": {mailroom{cursor: failed()}, false, `{"state":"SETTLED",` + why + `"nextAttempt":null,"mailSequence":"7"}`},
		"lost":    {mailroom{cursor: inbox.Cursor{Lost: true}}, false, `{"state":"UNKNOWN","why":null,"at":null,"attempt":null,"nextAttempt":null,"mailSequence":null}`},
		"own":     {mailroom{cursor: failed(), err: events.ErrUnavailable, own: "ada"}, false, `{"state":"SETTLED",` + why + `"nextAttempt":null,"mailSequence":"7"}`},
		"silence": {mailroom{err: events.ErrUnavailable}, false, `{"state":"UNKNOWN","why":null,"at":null,"attempt":null,"nextAttempt":null,"mailSequence":null}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := acme(t)
			if tc.paused {
				w.add(t, events.StreamFleet, events.SeatPaused{Handle: "ada", By: "ann", Reason: "review"})
			}
			got := w.askInbox(t, tc.room, `{ seat(handle: "ada") { lastError { state why at attempt nextAttempt mailSequence } } }`)
			if diff := cmp.Diff(`{"seat":{"lastError":`+tc.want+`}}`, string(got.Data)); diff != "" || len(got.Errors) > 0 {
				t.Errorf("(-want +got):\n%s\n%v", diff, got.Errors)
			}
		})
	}
}

// The first attempt died with its node, and the second has ended in a wait for the call that was interrupted.
func TestMailThatWaitsAfterACrashIsNotFailing(t *testing.T) {
	t.Parallel()
	open := events.OpenMail{Seq: 7, Attempts: 1, Interrupted: true}
	room := mailroom{waiting: []inbox.Waiting{waitingAt(7, "1", open)}}
	room.cursor.Open = []events.OpenMail{open}
	room.cursor.Tried = []events.Tried{{Seq: 7, End: events.AttemptUnfinished, Count: 1}}

	got := acme(t).askInbox(t, room, `{ seat(handle: "ada") { lastError { state } } waitingMail(handle: "ada") { edges { node { state } } } }`)
	if want := `{"seat":{"lastError":{"state":"NONE"}},"waitingMail":{"edges":[{"node":{"state":"READ"}}]}}`; string(got.Data) != want {
		t.Errorf("got %s, want %s", got.Raw, want)
	}
}

// TestWorking: a seat works while a turn of its present tenure runs. One that an earlier holder left
// unfinished does not count.
func TestWorking(t *testing.T) {
	t.Parallel()
	running := func(epoch uint64) inbox.Cursor {
		return inbox.Cursor{CursorSnapshot: events.CursorSnapshot{Read: 9, Open: []events.OpenMail{{Seq: 7, Attempts: 1, Running: true, RanAt: epoch}}}}
	}
	for want, room := range map[string]mailroom{
		"true": {cursor: running(2)}, "false": {cursor: running(1)}, "null": {err: events.ErrUnavailable},
	} {
		got := acme(t).askInbox(t, room, `{ seat(handle: "ada") { working } }`)
		if want = `{"seat":{"working":` + want + `}}`; string(got.Data) != want {
			t.Errorf("got %s, want %s", got.Raw, want)
		}
	}
}

// TestLastErrorsAreReadTogether: a list asks the log once for all of its seats, and only if it
// is to tell of their errors.
func TestLastErrorsAreReadTogether(t *testing.T) {
	t.Parallel()
	var asked [][]string
	room := mailroom{asked: &asked}
	acme(t).askInbox(t, room, `{ seats { edges { node { handle } } } }`)
	if got := acme(t).askInbox(t, room, `{ seats { edges { node { handle lastError { state } } } } }`); strings.Count(got.Raw, "NONE") != 9 {
		t.Errorf("got %s", got.Raw)
	}
	if want := "[[ada bob cat dan eve fay gil hal ian]]"; fmt.Sprint(asked) != want {
		t.Errorf("asked for %v, want %s", asked, want)
	}
}

// TestFailingSeats: a list of failing seats has those that fail and those where that is not
// known; if nothing is known, there is an error and not an empty list.
func TestFailingSeats(t *testing.T) {
	t.Parallel()
	list := func(room mailroom) answer {
		return acme(t).askInbox(t, room, `{ seats(filter: {failing: true, handlePrefix: "a"}) { edges { node { handle } } } }`)
	}
	const ada, none = `{"seats":{"edges":[{"node":{"handle":"ada"}}]}}`, `{"seats":{"edges":[]}}`
	failed := inbox.Cursor{CursorSnapshot: events.CursorSnapshot{Failed: events.FailedAttempt{Seqs: []uint64{7}, Attempt: 1}}}
	if got := list(mailroom{}); string(got.Data) != none {
		t.Errorf("none fails: %s", got.Raw)
	}
	for _, c := range []inbox.Cursor{failed, {Lost: true}} {
		if got := list(mailroom{cursor: c}); string(got.Data) != ada {
			t.Errorf("with %+v: %s", c, got.Raw)
		}
	}
	if got := list(mailroom{err: events.ErrUnavailable}); got.code() != "UNAVAILABLE" {
		t.Errorf("the log does not answer: %s", got.Raw)
	}
}

// TestRemovedSeatsDoNotFail: a person who has removed a seat has nothing left to do about its errors.
func TestRemovedSeatsDoNotFail(t *testing.T) {
	t.Parallel()
	w := acme(t)
	room := mailroom{cursor: inbox.Cursor{CursorSnapshot: events.CursorSnapshot{Failed: events.FailedAttempt{Seqs: []uint64{7}, Attempt: 1}}}}
	w.add(t, events.StreamFleet, companyWith(9, events.RosterSeat{Handle: "bob"}))
	got := w.askInbox(t, room, `{ seats(filter: {failing: true}) { edges { node { handle } } } seat(handle: "ada") { lastError { state } } }`)
	if want := `{"seats":{"edges":[{"node":{"handle":"bob"}}]},"seat":{"lastError":{"state":"SETTLED"}}}`; string(got.Data) != want {
		t.Errorf("got %s, want %s", got.Raw, want)
	}
}

// TestWaitingMailSaysWhy: each mail has its own failure and its own next attempt.
func TestWaitingMailSaysWhy(t *testing.T) {
	t.Parallel()
	m := mailroom{cursor: inbox.Cursor{CursorSnapshot: events.CursorSnapshot{
		Read: 9, Open: []events.OpenMail{{Seq: 7, Attempts: 1}, {Seq: 8}, {Seq: 9, Attempts: 2}},
		Tried:  []events.Tried{{Seq: 7, End: events.AttemptFailed, Count: 1, Why: "no key", At: start.Add(time.Minute)}},
		Failed: events.FailedAttempt{Seqs: []uint64{9}, Attempt: 2, Why: "no such file", At: start},
	}}}
	for _, o := range m.cursor.Open {
		m.waiting = append(m.waiting, waitingAt(o.Seq, "1", o))
	}
	got := acme(t).askInbox(t, m, `{ m: waitingMail(handle: "ada") { edges { node { lastError { state why nextAttempt } } } } }`)
	want := `{"m":{"edges":[{"node":{"lastError":{"state":"WAITING","why":"no key","nextAttempt":"2030-01-02T03:05:05.5Z"}}},` +
		`{"node":{"lastError":{"state":"NONE","why":null,"nextAttempt":null}}},` +
		`{"node":{"lastError":{"state":"WAITING","why":"no such file","nextAttempt":"2030-01-02T03:04:15Z"}}}]}}` // the seat has moved since
	if diff := cmp.Diff(want, string(got.Data)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
