package eraser_test

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/erase/eraser"
	"github.com/seat-tenure/tenure/projections"
)

// behind is a view that has no completion yet.
type behind struct{ projections.Reader }

func (behind) Completion(string, string) (c projections.Completion, found bool, _ error) {
	return c, false, nil
}

// store appends an event as it is.
func store(t *testing.T, f *seattest.Fleet, e events.Event) uint64 {
	t.Helper()
	w, err := events.Encode(f.Subjects, events.Meta{ID: rand.Text(), Command: rand.Text(), Time: time.Now()}, e)
	if err != nil {
		t.Fatal(err)
	}
	seq, err := f.Conn.Stream(events.StreamOf(events.Name(e))).Append(t.Context(), w)
	if err != nil {
		t.Fatal(err)
	}
	return seq
}

// completeMail stores a completion with a reply.
func completeMail(t *testing.T, f *seattest.Fleet, id string) uint64 {
	t.Helper()
	return store(t, f, events.TurnCompleted{
		Handle: "dev", EventID: id, EventIDs: []string{id}, WorkKey: id, Epoch: 1, Owner: "a:00000000", Outcome: events.OutcomeDone, Reply: []byte(`"hello"`),
	})
}

func TestMaskNeedsNoView(t *testing.T) {
	for name, view := range map[string]func(func(projections.Reader) error) error{
		"fails":         func(func(projections.Reader) error) error { return errors.New("the disk is full") },
		"lacks the row": func(read func(projections.Reader) error) error { return read(behind{}) },
	} {
		synctest.Test(t, func(t *testing.T) {
			f := seattest.New(t, 15*time.Second)
			completeMail(t, f, "his")
			upTo := completeMail(t, f, "hers")
			store(t, f, events.ErasureFound{ID: "era-1", Mail: []string{events.MailToken("dev", "hers"), events.MailToken("dev", "used again")}, WorkUpTo: upTo})
			completeMail(t, f, "used again")
			conn := f.Conn.Peer()
			defer conn.Close()
			m := eraser.NewMasked(f.Op, conn, view, slog.New(slog.DiscardHandler))
			expect := func(id string, masked bool) {
				t.Helper()
				if c, found, err := m.Completed(t.Context(), "dev", id); !found || err != nil || c.Erased != masked || (c.Reply == nil) != masked {
					t.Errorf("the view %s, and %s has %+v, %t, %v", name, id, c, found, err)
				}
			}
			if c, found, err := m.Completed(t.Context(), "dev", "new"); found || err != nil {
				t.Errorf("mail that has not run has %+v, %v", c, err)
			}
			expect("hers", true)
			expect("his", false)
			expect("used again", false)

			conn.Faults.CutOff(true)
			expect("his", true)
			ending, end := context.WithTimeout(t.Context(), time.Second)
			defer end()
			if c, found, err := m.Completed(ending, "dev", "his"); found || err == nil {
				t.Errorf("a caller that is ending gets %+v, and would settle the mail without its reply", c)
			}
			time.AfterFunc(eraser.MaskFor/2, func() { conn.Faults.CutOff(false) })
			expect("his", false)
		})
	}
}

// current is a view that has every completion, and in which hers is erased.
type current struct{ projections.Reader }

func (current) Completion(_, id string) (c projections.Completion, found bool, _ error) {
	c.Erased = id == "hers"
	return c, true, nil
}

func TestMaskNeedsNoLogIfTheViewAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, 15*time.Second)
		conn := f.Conn.Peer()
		defer conn.Close()
		conn.Faults.CutOff(true)
		m := eraser.NewMasked(f.Op, conn, func(read func(projections.Reader) error) error { return read(current{}) }, slog.New(slog.DiscardHandler))
		for id, masked := range map[string]bool{"hers": true, "his": false} {
			completeMail(t, f, id)
			if c, _, err := m.Completed(t.Context(), "dev", id); err != nil || (c.Reply == nil) != masked {
				t.Errorf("%s has %+v, %v", id, c, err)
			}
		}
	})
}
