package commands_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/sagas"
)

// slowMail takes its time for each read.
type slowMail struct {
	commands.Purger
	each time.Duration
}

func (s slowMail) Next(ctx context.Context, handle string, box events.Mailbox, from uint64) (events.Message, error) {
	select {
	case <-time.After(s.each):
	case <-ctx.Done():
		return events.Message{}, events.ErrUnavailable
	}
	return s.Purger.Next(ctx, handle, box, from)
}

// question stores a question from sales to the store. A program may write a conversation that Tenure's own
// mail cannot have.
func question(t *testing.T, f *seattest.Fleet, id, conversation string) {
	t.Helper()
	w, err := events.EncodeMail(f.Subjects, events.Mail{
		Handle: "store", Mailbox: events.Inbox, ID: id, Type: events.A2ARequest, Source: "sales", Time: time.Now(), Data: []byte(`{"question":"How many?"}`),
	}, id)
	if err != nil {
		t.Fatal(err)
	}
	w.Header.Set(events.HeaderConversation, conversation)
	if _, err := f.Conn.Stream(events.StreamMail).Append(t.Context(), w); err != nil {
		t.Fatal(err)
	}
}

// TestRetirementAnswersWhatItCan proves that a retirement deletes a mailbox in its time, also if there is
// a question that it cannot answer or if it cannot read all mail, and tells which seats it left waiting.
func TestRetirementAnswersWhatItCan(t *testing.T) {
	for name, c := range map[string]struct {
		conversations []string
		each          time.Duration
		answers       int
		left          string
	}{
		"a question that cannot be answered": {[]string{"order ", "order"}, 0, 1, "store sales;"},
		"more mail than it has time for":     {make([]string, 20), time.Second, 5, "store ;"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := seattest.New(t, ttl)
				f.Seats("sales")
				a, left := boot(t, f, "a"), ""
				a.cursors.Unanswered = func(seat, asker string, _ error) { left += seat + " " + asker + ";" }
				if err := a.cursors.Register(t.Context(), "store", "agent-1"); err != nil {
					t.Fatal(err)
				}
				for i, conversation := range c.conversations {
					question(t, f, fmt.Sprint("q", i), conversation)
				}
				held := a.claim("store")
				marks, err := a.cursors.Marks(t.Context(), "store")
				if err != nil {
					t.Fatal(err)
				}
				acting, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				err = a.cursors.Empty(acting, slowMail{broker.NewMailboxes(a.conn), c.each}, sagas.Retirement{RetirementBody: events.RetirementBody{
					Handle: "store", Owner: held.Owner, Epoch: held.Epoch, Claimed: held.Claimed, Marks: &marks,
				}})
				if err != nil {
					t.Errorf("the mailbox was not emptied: %v", err)
				}
				kept, err := f.Conn.Stream(events.StreamMail).Subjects(t.Context(), f.Subjects.Prefix()+".agent.*.*")
				if err != nil {
					t.Fatal(err)
				}
				if n := kept[f.Subjects.Mail("sales", events.Inbox)]; int(n) != c.answers || len(kept) != 1 || left != c.left {
					t.Errorf("%d answers, left waiting: %q, kept: %v; want %d and %q", n, left, kept, c.answers, c.left)
				}
			})
		})
	}
}
