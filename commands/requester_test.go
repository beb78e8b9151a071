package commands_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/requester"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/sagas"
)

var signedIn = events.Requester{Sender: "kim", Channel: "web", User: "42", Issuer: "web:sales"}

// keyed returns a shell that knows the fleet's level, and has that key. Without a key it is no node's.
func keyed(t *testing.T, f *seattest.Fleet, key string, unread error) *commands.Shell {
	t.Helper()
	s := commands.New(seattest.NewLog(f.Conn), f.Subjects, f.Boot("n"))
	if _, _, err := s.Company(t.Context()); err != nil {
		t.Fatal(err)
	}
	if key != "" {
		s.ProveRequesters(func(context.Context) ([]byte, error) { return []byte(key), unread })
	}
	return s
}

// sendFor sends mail to sales for who, and returns it as it is stored.
func sendFor(t *testing.T, f *seattest.Fleet, s *commands.Shell, who events.Requester) (events.Message, error) {
	m := events.Mail{Handle: "sales", Mailbox: events.Inbox, ID: "m", Type: events.TaskAssigned, Time: time.Now(), Sender: "lee", Data: []byte(`{}`)}
	m.Baggage.Requester = who
	if _, err := s.Send(t.Context(), m); err != nil {
		return events.Message{}, err
	}
	return f.Conn.Stream(events.StreamMail).Last(t.Context(), f.Subjects.Mail("sales", events.Inbox))
}

func TestAUserCountsOnlyWithTheFleetsProof(t *testing.T) {
	claimed := events.Requester{Sender: "kim", Channel: "web"}
	for name, c := range map[string]struct {
		sendKey, readKey string
		who, want        events.Requester
		unproved         bool
	}{
		"the fleet's key":      {"k", "k", signedIn, signedIn, false},
		"another key":          {"other", "k", signedIn, claimed, true},
		"a sender without key": {"", "k", signedIn, claimed, true},
		"a reader without key": {"k", "", signedIn, claimed, true},
		"an issuer alone":      {"k", "k", events.Requester{Sender: "kim", Channel: "web", Issuer: "web:sales"}, claimed, false},
		"no requester":         {"k", "k", events.Requester{}, events.Requester{Sender: "lee", Channel: "api"}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := seattest.New(t, ttl)
			f.Seats("sales")
			leveltest.Raise(t, f.Conn)
			msg, err := sendFor(t, f, keyed(t, f, c.sendKey, nil), c.who)
			m, _ := events.DecodeMail(f.Subjects, msg)
			got, unproved, unknown := keyed(t, f, c.readKey, nil).Requester(t.Context(), msg, m)
			if err != nil || unknown != nil || got != c.want || unproved != c.unproved {
				t.Errorf("%s: got %+v, unproved: %t; %v, %v", name, got, unproved, err, unknown)
			}
		})
	}
}

func TestAnUnreadableKeyStopsOnlyTheMailOfUsers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("sales")
		leveltest.Raise(t, f.Conn)
		blind := keyed(t, f, "k", events.ErrUnknown)
		if _, err := sendFor(t, f, blind, signedIn); !errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown) {
			t.Errorf("sending for a user: %v, want it certainly not sent", err)
		}
		signed, _ := sendFor(t, f, keyed(t, f, "k", nil), signedIn)
		if _, _, err := blind.Requester(t.Context(), signed, events.Mail{}); !errors.Is(err, events.ErrUnavailable) {
			t.Errorf("reading a user's mail: %v", err)
		}
		plain, err := sendFor(t, f, blind, events.Requester{Sender: "kim"})
		if err != nil {
			t.Fatalf("sending for no user: %v", err)
		}
		plain.Header.Set(requester.HeaderProof, "of nobody")
		unsigned, _ := sendFor(t, f, keyed(t, f, "", nil), signedIn)
		for _, msg := range []events.Message{plain, unsigned} {
			if got, _, err := blind.Requester(t.Context(), msg, events.Mail{}); err != nil || got.Sender != "kim" {
				t.Errorf("mail that proves no user: %+v, %v", got, err)
			}
		}
	})
}

func TestARemovedSeatsAnswerHasOnlyAProvedUser(t *testing.T) {
	for key, want := range map[string]events.Requester{"k": signedIn, "other": requester.Unverified(signedIn)} {
		synctest.Test(t, func(t *testing.T) {
			f := seattest.New(t, ttl)
			f.Seats("sales", "store")
			leveltest.Raise(t, f.Conn)
			a := boot(t, f, "a")
			unread := events.ErrBusy
			a.ProveRequesters(func(context.Context) ([]byte, error) { return []byte("k"), unread })
			q := events.Mail{Handle: "store", Mailbox: events.Inbox, ID: "q", Type: events.A2ARequest, Source: "sales", Time: time.Now(), Data: []byte(`{}`)}
			q.Baggage.Requester = signedIn
			_, err := keyed(t, f, key, nil).Send(t.Context(), q)
			if err := errors.Join(err, a.cursors.Register(t.Context(), "store", "agent-1")); err != nil {
				t.Fatal(err)
			}
			held := a.claim("store")
			marks, err := a.cursors.Marks(t.Context(), "store")
			body := events.RetirementBody{Handle: "store", Owner: held.Owner, Epoch: held.Epoch, Claimed: held.Claimed, Marks: &marks}
			empty := func() error {
				return a.cursors.Empty(t.Context(), broker.NewMailboxes(a.conn), sagas.Retirement{RetirementBody: body})
			}
			if err := empty(); !errors.Is(err, events.ErrUnavailable) {
				t.Fatalf("without the key: %v", err)
			}
			unread = nil
			if err := errors.Join(err, empty()); err != nil {
				t.Fatal(err)
			}
			msg, err := f.Conn.Stream(events.StreamMail).Last(t.Context(), f.Subjects.Mail("sales", events.Inbox))
			if got, _, unknown := a.Requester(t.Context(), msg, events.Mail{}); err != nil || unknown != nil || got != want {
				t.Errorf("asked with the key %s: the answer is for %+v, %v, %v", key, got, err, unknown)
			}
		})
	}
}
