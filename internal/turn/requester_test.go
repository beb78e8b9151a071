package turn_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// usersByID makes the first letter of a mail's id its user. A - names none, and a ? one without a proof. The user of a
// mail whose id ends with ! is not known until the key is readable.
type usersByID struct {
	apart    bool
	readable atomic.Bool
}

func (u *usersByID) install(w *turn.Worker) {
	w.Requesters.Apart = func() bool { return u.apart }
	w.Requesters.Of = func(_ context.Context, _ events.Message, m events.Mail) (events.Requester, bool, error) {
		switch {
		case m.ID[len(m.ID)-1] == '!' && !u.readable.Load():
			return events.Requester{}, false, events.ErrUnavailable
		case m.ID[0] == '?':
			return events.Requester{}, true, nil
		case m.ID[0] == '-':
			return events.Requester{}, false, nil
		}
		return events.Requester{User: m.ID[:1]}, false, nil
	}
}

// converse stores mail for dev in one conversation.
func converse(t *testing.T, f *seattest.Fleet, ids ...string) {
	t.Helper()
	for _, id := range ids {
		m := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Conversation: "c", Data: []byte(`{}`)}
		if _, err := f.Op.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
}

// servedUsers lists the user and the mail of each run.
func (a *agent) servedUsers() (all string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, r := range a.runs {
		var ids []string
		for _, e := range r.Events {
			ids = append(ids, e.ID)
		}
		all += fmt.Sprint(r.Baggage.Requester.User, ids)
	}
	return all
}

func TestWhichRequestersShareATurn(t *testing.T) {
	for apart, want := range map[bool]string{true: "a[a1 a2]b[b1]a[a3]", false: "[a1 a2 b1 a3]"} {
		synctest.Test(t, func(t *testing.T) {
			f, a, users := fleetOf(t), &agent{}, &usersByID{apart: apart}
			converse(t, f, "a1", "a2", "b1", "a3")
			sit(t, f, a, users.install)
			f.Advance(time.Minute)
			if got := a.servedUsers(); got != want {
				t.Errorf("apart: %t; it ran %s, want %s", apart, got, want)
			}
		})
	}
}

func TestMailWaitsUntilItsRequesterIsKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, users := fleetOf(t), &agent{}, &usersByID{apart: true}
		converse(t, f, "-1", "a!")
		d := sit(t, f, a, users.install)
		f.Advance(time.Minute)
		if got := a.servedUsers(); got != "[-1]" || d.log.Count("requester_unknown", "event=a!") == 0 {
			t.Errorf("without the key it ran %s, and logged:\n%s", got, d.log)
		}
		users.readable.Store(true)
		f.Advance(10 * time.Minute)
		if got := a.servedUsers(); got != "[-1]a[a!]" {
			t.Errorf("with the key it ran %s", got)
		}
	})
}

// The key becomes readable between the gathering of the batch and its turn.
func TestNothingJoinsMailWhoseRequesterIsNotKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, users := fleetOf(t), &agent{}, &usersByID{apart: true}
		converse(t, f, "a!", "-1")
		sit(t, f, a, users.install, func(w *turn.Worker) {
			of := w.Requesters.Of
			w.Requesters.Of = func(ctx context.Context, msg events.Message, m events.Mail) (events.Requester, bool, error) {
				defer users.readable.Store(true)
				return of(ctx, msg, m)
			}
		})
		f.Advance(time.Minute)
		if got := a.servedUsers(); got != "a[a!][-1]" {
			t.Errorf("it ran %s", got)
		}
	})
}

func TestAnUnprovedUserIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		d := sit(t, f, a, new(usersByID).install)
		send(t, f, "?1", "a1")
		f.Advance(time.Minute)
		if got := a.servedUsers(); got != "[?1]a[a1]" || d.log.Count("requester_unproved") != 1 {
			t.Errorf("it ran %s, and logged:\n%s", got, d.log)
		}
	})
}

func TestAQuestionThatIsSetAsideIsAnsweredForItsRequester(t *testing.T) {
	for _, how := range []string{"dropped", "expired"} {
		synctest.Test(t, func(t *testing.T) {
			f, users, answered := fleetOf(t), &usersByID{}, make(chan string, 2)
			p := personAt(sit(t, f, &agent{}, users.install, func(w *turn.Worker) {
				w.Send = func(_ context.Context, m events.Mail) error { answered <- m.Baggage.Requester.User; return nil }
			}))
			p.tells(events.SeatPaused{Handle: "dev"})
			seq, err := f.Op.Send(t.Context(), question("a!"))
			if err != nil {
				t.Fatal(err)
			}
			setAside := func() error {
				if how == "expired" {
					return p.inboxes.Expire(t.Context(), "dev", p.tenure.Epoch, []uint64{seq}, "r")
				}
				_, err := p.inboxes.Drop(t.Context(), "dev", p.tenure.Epoch, []uint64{seq}, "r")
				return err
			}
			if err := setAside(); err == nil || len(answered) > 0 || len(parked(f)) > 0 {
				t.Fatalf("%s without the key: %v, with %d answers", how, err, len(answered))
			}
			users.readable.Store(true)
			if err := setAside(); err != nil || len(answered) != 1 || <-answered != "a" {
				t.Errorf("%s with the key: %v, and no answer for its user", how, err)
			}
		})
	}
}

// The turn is done, but its node could not send the answer.
func TestAnOwedAnswerThatExpiresHasItsRequester(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, users := fleetOf(t), &usersByID{}
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Send = func(context.Context, events.Mail) error { return events.ErrUnavailable }
		})
		seq, err := f.Op.Send(t.Context(), question("a!"))
		if err != nil {
			t.Fatal(err)
		}
		f.Advance(5 * time.Second)
		d.detach(false)
		var answer events.Mail
		next := stationOf(t, f.Conn, f.Boot("n"), "dev", &agent{}, users.install, func(w *turn.Worker) {
			w.Send = func(_ context.Context, m events.Mail) error { answer = m; return nil }
		})
		next.hold()
		expire := func() error {
			return next.worker.Expire(t.Context(), next.mail, next.boxes[events.Inbox], []uint64{seq}, "r")
		}
		if err := expire(); err == nil || answer.ID != "" {
			t.Fatalf("without the key the answer is %+v, %v", answer, err)
		}
		users.readable.Store(true)
		if err := expire(); err != nil || answer.Baggage.Requester.User != "a" || len(parked(f)) > 0 {
			t.Errorf("the answer is %+v, %v", answer, err)
		}
	})
}
