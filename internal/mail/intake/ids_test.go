package intake_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/live"
)

// withIDs gives in an index of the mail that was sent in w, and returns the count of its reads. Each takes a millisecond.
func withIDs(t *testing.T, in *intake.Intake, w *world) *int {
	t.Helper()
	in.Subjects, _ = events.NewSubjects("test")
	reads := new(int)

	in.IDs = intake.NewIDs(in.Subjects, func(ctx context.Context, _ string, from uint64) (events.Message, error) {
		*reads++
		if !retry.Sleep(ctx, time.Millisecond) {
			return events.Message{}, events.ErrUnavailable
		}
		if from > uint64(len(w.sent)) {
			return events.Message{}, events.ErrNotFound
		}

		stored, err := events.EncodeMail(in.Subjects, w.sent[from-1], "once")
		if err != nil {
			return events.Message{}, err
		}

		return events.Message{Subject: stored.Subject, Header: stored.Header, Data: stored.Data, Seq: from}, nil
	})

	return reads
}

func mailFrom(sender, id string) events.Mail {
	return events.Mail{Handle: "support", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Sender: sender, Data: []byte("1")}
}

func TestANodeReadsOnlyMailThatItHasNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, w := newIntake(t)
		reads := withIDs(t, in, w)
		w.sent = append(w.sent, mailFrom("app:ann", "elsewhere"))

		for i := range 100 {
			if _, err := in.Submit(t.Context(), operator, mailFrom("app:ben", fmt.Sprint(i))); err != nil {
				t.Fatal(err)
			}
		}
		if *reads != 1 {
			t.Errorf("%d reads, want one for the mail that came by another node", *reads)
		}

		for _, id := range []string{"elsewhere", "99"} {
			if _, err := in.Submit(t.Context(), operator, mailFrom("app:cat", id)); !errors.Is(err, intake.ErrIDInUse) || len(w.sent) != 101 {
				t.Errorf("%s: got %v with %d mails stored, want a refusal that stores nothing", id, err, len(w.sent))
			}
		}
	})
}

// noPreviews fails a test that opens any.
type noPreviews struct{ t *testing.T }

func (p noPreviews) Open(key live.Key, _ bool) *live.Reader {
	p.t.Fatalf("the previews of %v are opened", key)
	return nil
}

// Behind a backlog that it has no time to read, a node cannot know whose the id is.
func TestALongBacklogDelaysNoSenderAndShowsNoPreviews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, w := newIntake(t)
		withIDs(t, in, w)
		in.Previews = noPreviews{t}
		for i := range 1200 {
			w.sent = append(w.sent, mailFrom("app:ann", fmt.Sprint(i)))
		}

		bens := mailFrom("app:ben", "1199")
		began := time.Now()
		if _, err := in.Submit(t.Context(), operator, bens); err != nil || time.Since(began) > time.Second {
			t.Fatalf("got %v after %s, want the mail accepted within a second", err, time.Since(began))
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if c, err := in.Watch(ctx, operator, intake.RefOf(operator, bens), nil); err == nil {
			t.Errorf("the watch has found %+v", c)
		}

		// Later senders read on.
		_, _ = in.Submit(t.Context(), operator, mailFrom("app:cat", "a"))
		if _, err := in.Submit(t.Context(), operator, bens); !errors.Is(err, intake.ErrIDInUse) {
			t.Errorf("once the backlog is read, got %v", err)
		}
	})
}
