package intake_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/live"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

// idPlaces says which sender's mail with the id 7 is in each place. It is "" for none, and unreadable for a failure.
type idPlaces struct {
	workDown bool // no record can be read

	keptMail
	subjects events.Subjects

	completed, kept, parked, waiting string
	// left has been in the inbox. Only the ledger's leader knows whether it is completed.
	left, inLedger string
}

const unreadable = "?"

func (p *idPlaces) KeptFrom(context.Context, string, string) (_ mailid.Owner, kept bool, _ error) {
	if p.kept == unreadable {
		return mailid.Owner{}, false, events.ErrUnavailable
	}

	return mailid.Owner{Sender: p.kept}, p.kept != "", nil
}

func (p *idPlaces) ParkedUnder(_, id string, _ int) ([]projections.Parked, error) {
	if p.parked == "" || id != "7" {
		return nil, nil
	}

	return []projections.Parked{{Position: 1}}, nil
}

func recordOf(sender string) events.TurnCompleted {
	return events.TurnCompleted{Handle: "support", EventID: "7", Origins: map[string]events.MailOrigin{"7": {Sender: sender}}}
}

func (p *idPlaces) Completed(context.Context, string, string) (events.TurnCompleted, bool, error) {
	return recordOf(p.inLedger), p.inLedger != "", nil
}

// GetEach reads only parked mail, so the owner of a completion is known only if the view names it.
func (p *idPlaces) GetEach(_ context.Context, st events.Stream, _ []uint64) ([]events.Message, error) {
	if p.parked == unreadable || p.workDown {
		return nil, events.ErrUnavailable
	}
	if st != events.StreamDead {
		return nil, nil
	}

	mail, err := events.EncodeMail(p.subjects, mailFrom(p.parked, "7"), "once")
	if err != nil {
		return nil, err
	}
	stored, err := events.Encode(p.subjects, events.Meta{ID: "parked", Time: time.Now()}, events.MailParked{
		Handle: "support", Mailbox: events.Inbox, Epoch: 1, Owner: "node:0000000a", MailSeq: 1,
		EventID: "7", Reason: "a test", Header: mail.Header, Data: mail.Data,
	})

	return []events.Message{{Subject: stored.Subject, Header: stored.Header, Data: stored.Data, Seq: 1}}, err
}

func (p *idPlaces) intake(t *testing.T) *intake.Intake {
	in, w := newIntake(t)
	withIDs(t, in, w)
	p.subjects = in.Subjects
	in.Jobs, in.Events, in.Ledger = p, p, p
	in.View = func(_ context.Context, fn func(projections.Reader) error) error { return fn(idView{w, p}) }

	if p.completed != "" {
		w.done["7"] = projections.Completion{Handle: "support", EventID: "7", Position: 1, Detail: &events.TurnDetail{From: []string{p.completed}}}
	}
	if p.waiting != "" {
		w.sent = append(w.sent, mailFrom(p.waiting, "7"))
	}
	if p.left != "" {
		w.sent = append(w.sent, mailFrom(p.left, "7"))
		_ = in.Check(t.Context(), operator, mailFrom("app:cat", "another")) // fills the index
		w.sent = nil
	}

	return in
}

type idView struct {
	*world
	places *idPlaces
}

func (v idView) ParkedUnder(handle, id string, limit int) ([]projections.Parked, error) {
	return v.places.ParkedUnder(handle, id, limit)
}

// openedPreviews notes whether any were opened.
type openedPreviews struct{ opened bool }

func (p *openedPreviews) Open(key live.Key, shown bool) *live.Reader {
	p.opened = true
	return live.New(live.Config{Holder: nobodyHolds}).Open(key, shown)
}

func TestWhatBenMayDoWithAnID(t *testing.T) {
	const ann, ben = "app:ann", "app:ben"
	inUse := intake.ErrIDInUse

	for name, c := range map[string]struct {
		places     idPlaces
		send, read error
		previews   bool
	}{
		"his mail waits":                     {idPlaces{waiting: ben}, nil, nil, true},
		"hers waits":                         {idPlaces{waiting: ann}, inUse, inUse, false},
		"his is completed":                   {idPlaces{completed: ben, waiting: ann}, nil, nil, true},
		"the completion's owner is unread":   {idPlaces{completed: unreadable, waiting: ann}, nil, events.ErrUnavailable, false},
		"his completion cannot be read":      {idPlaces{completed: ben, workDown: true}, nil, events.ErrUnavailable, false},
		"hers is parked":                     {idPlaces{parked: ann, waiting: ben}, inUse, inUse, false},
		"his is parked":                      {idPlaces{parked: ben, waiting: ann}, nil, nil, true},
		"the parked mail is unread":          {idPlaces{parked: unreadable, waiting: ben}, nil, events.ErrUnavailable, false},
		"the same, and hers waits":           {idPlaces{parked: unreadable, waiting: ann}, inUse, events.ErrUnavailable, false},
		"hers has left the inbox to be kept": {idPlaces{kept: ann, left: ann}, inUse, inUse, false},
		"his is kept":                        {idPlaces{kept: ben, waiting: ann}, nil, nil, true},
		"his replay is kept":                 {idPlaces{kept: ben, parked: ann}, nil, nil, true},
		"her replay is kept":                 {idPlaces{kept: ann, parked: ben}, nil, inUse, false},
		"the kept mail is unread":            {idPlaces{kept: unreadable, waiting: ben}, nil, nil, false},
		"the same, and hers is parked":       {idPlaces{kept: unreadable, parked: ann}, inUse, inUse, false},
		"only the leader has her completion": {idPlaces{left: ann, inLedger: ann}, inUse, inUse, false},
		"only the leader has his completion": {idPlaces{left: ann, inLedger: ben}, nil, nil, false},
		"hers was dropped":                   {idPlaces{left: ann}, nil, nil, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			in := c.places.intake(t)
			mail := mailFrom(ben, "7")
			if err := in.Check(t.Context(), operator, mail); !errors.Is(err, c.send) {
				t.Errorf("%s: sending gives %v, want %v", name, err, c.send)
			}

			ref := intake.RefOf(operator, mail)
			if _, _, err := in.Read(t.Context(), operator, ref); !errors.Is(err, c.read) {
				t.Errorf("%s: reading gives %v, want %v", name, err, c.read)
			}

			previews := &openedPreviews{}
			in.Previews = previews
			in.Completions = &world{} // so that the watch runs out
			ctx, cancel := context.WithTimeout(t.Context(), time.Second/2)
			defer cancel()
			_, _ = in.Watch(ctx, operator, ref, func(preview.Event) error { return nil })
			if previews.opened != c.previews {
				t.Errorf("%s: previews are opened: %t, want %t", name, previews.opened, c.previews)
			}
		})
	}
}

func TestTheIndexForgetsOnlyMailThatHasNoClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		places := idPlaces{kept: "app:ann", left: "app:ann"}
		in := places.intake(t)
		in.Ledger = nil
		for range 2 {
			if err := in.Check(t.Context(), operator, mailFrom("app:ben", "7")); !errors.Is(err, intake.ErrIDInUse) {
				t.Errorf("while her mail is kept, got %v", err)
			}
		}

		places.kept = ""
		_ = in.Check(t.Context(), operator, mailFrom("app:ben", "7"))

		places.kept = "app:ann" // nobody asks, unless the index still has her mail
		if err := in.Check(t.Context(), operator, mailFrom("app:ben", "7")); err != nil {
			t.Errorf("once her mail is gone, got %v", err)
		}
	})
}

func TestAResultThatTheViewLacksIsCheckedToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := new(idPlaces).intake(t)
		anns := projections.Completion{Handle: "support", EventID: "7", Position: 1, Reply: []byte(`"for ann"`)}
		in.Completions = &world{done: map[string]projections.Completion{"7": anns}}

		c, err := in.Await(t.Context(), operator, intake.RefOf(operator, mailFrom("app:ben", "7")))
		if !errors.Is(err, events.ErrUnavailable) || len(c.Reply) > 0 {
			t.Errorf("got %s, %v; want no result, since its owner cannot be read", c.Reply, err)
		}
	})
}
