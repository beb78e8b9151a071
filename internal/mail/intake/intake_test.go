package intake_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/projections"
)

const acme = `company: {name: Acme}
roles:
  - {handle: support, runner: {echo: {}}}
  - {handle: books, runner: {echo: {}}}
  - {handle: boss, kind: human}
callbacks:
  shop: {url: "https://shop.example/tenure", secret: shop}
  crm: {url: "https://crm.example/tenure", secret: crm}
`

var (
	shop     = identity.OfToken("shop", identity.Send)
	operator = identity.OfToken("ann", identity.Operate)
	reader   = identity.OfToken("ray", identity.Read)
	visitor  = identity.OfVisitor("web:support:visitor:1")
)

// world is a node, as far as an Intake needs one.
type world struct {
	projections.Reader
	company company.Company
	sent    []events.Mail
	sendErr error
	done    map[string]projections.Completion // by mail id
	parked  []projections.Parked
}

func newIntake(t *testing.T) (*intake.Intake, *world) {
	c, err := company.Parse("company.yaml", []byte(acme))
	if err != nil {
		t.Fatal(err)
	}
	w := &world{company: c, done: map[string]projections.Completion{}}
	view := func(_ context.Context, fn func(projections.Reader) error) error { return fn(w) }
	return &intake.Intake{Self: "node:1", Company: revision{w}, Mail: w, Completions: w, View: view}, w
}

type revision struct{ w *world }

func (r revision) Company() (company.Company, bool) { return r.w.company, true }

func (revision) HasSeat(_ context.Context, handle string) (bool, error) {
	return handle == "newer", nil
}

func (w *world) Send(_ context.Context, m events.Mail) (uint64, error) {
	w.sent = append(w.sent, m)
	return uint64(len(w.sent)), w.sendErr
}

func (w *world) Completion(_, id string) (projections.Completion, bool, error) {
	c, found := w.done[id]
	return c, found, nil
}

func (w *world) Parked(string, bool, uint64, int) (projections.Page[projections.Parked], error) {
	return projections.Page[projections.Parked]{Items: w.parked}, nil
}

func (*world) ParkedUnder(string, string, int) ([]projections.Parked, error) { return nil, nil }

func (w *world) Await(ctx context.Context, _, id string) (projections.Completion, error) {
	if c, found := w.done[id]; found {
		return c, nil
	}
	<-ctx.Done()
	return projections.Completion{}, ctx.Err()
}

func task(id string) events.Mail {
	return events.Mail{Handle: "support", ID: id, Type: events.TaskAssigned, Data: []byte(`{}`)}
}

func TestBadMailIsNotSent(t *testing.T) {
	for want, spoil := range map[string]func(*events.Mail){
		"id: 0 bytes":                  func(m *events.Mail) { m.ID = "" },
		"id: use UTF-8":                func(m *events.Mail) { m.ID = "a\nb" },
		"id: remove the spaces":        func(m *events.Mail) { m.ID = "a " },
		"type: 129 bytes":              func(m *events.Mail) { m.Type = strings.Repeat("x", intake.MaxText+1) },
		"conversation: use UTF-8":      func(m *events.Mail) { m.Conversation = "\xff" },
		"data: this is not JSON":       func(m *events.Mail) { m.Data = []byte("{") },
		"send it in parts":             func(m *events.Mail) { m.Data = fmt.Appendf(nil, "%*d", events.MaxMailData+1, 1) },
		"did you mean support":         func(m *events.Mail) { m.Handle = "suport" },
		"a human has this role, which": func(m *events.Mail) { m.Handle = "boss" },
	} {
		in, w := newIntake(t)
		m := task("m")
		spoil(&m)
		if _, err := in.Submit(t.Context(), operator, m); err == nil || !strings.Contains(err.Error(), want) || len(w.sent) > 0 {
			t.Errorf("got %v and %d mails, want %q", err, len(w.sent), want)
		}
	}
}

func TestALongHandleIsQuotedInWholeCharacters(t *testing.T) {
	in, _ := newIntake(t)
	if err := in.Addressed(t.Context(), operator, "x"+strings.Repeat("é", intake.MaxText)); err == nil || !strings.Contains(err.Error(), `é";`) {
		t.Errorf("got %v", err)
	}
}

func TestASeatOfANewerRevisionTakesMail(t *testing.T) {
	in, _ := newIntake(t)
	if err := in.Addressed(t.Context(), operator, "newer"); err != nil {
		t.Error(err)
	}
}

func TestMailThatMayBeStoredIsNotCalledUnsent(t *testing.T) {
	for sendErr, want := range map[error]bool{events.ErrUnknown: true, events.ErrUnavailable: false, events.ErrBusy: false} {
		in, w := newIntake(t)
		w.sendErr = sendErr
		_, err := in.Submit(t.Context(), shop, task("m"))
		maybe, got := errors.AsType[*intake.MaybeStoredError](err)
		if err == nil || got != want || got && maybe.ID != "token:shop/m" {
			t.Errorf("after %q: got %v", sendErr, err)
		}
	}
}

func TestFollowingWorkIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, w := newIntake(t)
		for i := range 1500 {
			w.done[fmt.Sprint(i)] = projections.Completion{Handle: "support", EventID: fmt.Sprint(i), Next: fmt.Sprint(i + 1)}
		}
		w.done["1500"] = projections.Completion{Handle: "support", EventID: "1500"}
		_, err := in.Await(t.Context(), reader, intake.Ref{Handle: "support", ID: "0", Follow: true})
		long, ok := errors.AsType[*intake.TooLongError](err)
		if !ok {
			t.Fatalf("got %v", err)
		}
		if c, err := in.Await(t.Context(), reader, intake.Ref{Handle: "support", ID: long.Last, Follow: true}); err != nil || c.EventID != "1500" {
			t.Errorf("going on from %s gives %+v, %v", long.Last, c, err)
		}
	})
}
