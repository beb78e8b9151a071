package intake_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

func TestANarrowCallerNamesOnlyItsOwnCallback(t *testing.T) {
	in, _ := newIntake(t)
	for _, c := range []struct {
		who           identity.Principal
		address, want string
	}{
		{shop, "callback:shop", ""},
		{shop, "callback:crm", "only the callback of its own name"},
		{shop, "callback:none", "only the callback of its own name"},
		{operator.LimitedTo("support"), "callback:crm", "only the callback of its own name"},
		{identity.OfToken("app", identity.Send), "callback:app", `has no callback "app"`},
		{operator, "callback:crm", ""},
		{operator, "slack:C1", "no other address is called"},
	} {
		err := in.CheckReplyTo(c.who, "reply_to", c.address)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with %s: got %v, want %q", c.who.ID, c.address, err, c.want)
		}
		if err != nil && c.who.Narrow() && strings.Contains(err.Error(), "crm") {
			t.Errorf("%s learns of another callback: %v", c.who.ID, err)
		}
	}
}

func TestWhoMaySend(t *testing.T) {
	answer, withFiles := task("m"), task("m")
	answer.Type, withFiles.Attachments = "answer", []events.Attachment{{Name: "a"}}
	for name, c := range map[string]struct {
		who  identity.Principal
		mail events.Mail
	}{
		"nobody":                          {identity.Principal{}, task("m")},
		"a reader":                        {reader, task("m")},
		"a token of another seat":         {shop.LimitedTo("books"), task("m")},
		"a send token, of another type":   {shop, answer},
		"a send token, with others' file": {shop, withFiles},
		"a visitor, under another's id":   {visitor, task(identity.OfVisitor("web:support:visitor:2").MailID("m"))},
	} {
		in, w := newIntake(t)
		if _, err := in.Submit(t.Context(), c.who, c.mail); !errors.Is(err, intake.ErrForbidden) || len(w.sent) > 0 {
			t.Errorf("%s: got %v and %d mails", name, err, len(w.sent))
		}
	}
}

func TestMailBearsItsCaller(t *testing.T) {
	in, w := newIntake(t)
	for who, id := range map[identity.Principal]string{shop: "token:crm/m", visitor: visitor.MailID("m")} {
		m := task(id)
		m.Sender, m.Conversation, m.Actor = "boss", "c", "ann"
		if _, err := in.Submit(t.Context(), who, m); err != nil {
			t.Fatal(err)
		}
		m = w.sent[len(w.sent)-1]
		want := [4]string{"token:shop/token:crm/m", "token:shop/boss", "token:shop/c", "shop"}
		if who == visitor {
			want = [4]string{id, visitor.ID, "c", ""}
		}
		if got := [4]string{m.ID, m.Sender, m.Conversation, m.Actor}; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestANarrowCallerLearnsNothingOfOtherSeats(t *testing.T) {
	in, _ := newIntake(t)
	for _, handle := range []string{"books", "none"} {
		if err := in.Addressed(t.Context(), shop.LimitedTo("support"), handle); !errors.Is(err, intake.ErrForbidden) {
			t.Errorf("%s: got %v", handle, err)
		}
	}
	for _, handle := range []string{"suport", "boss"} {
		err := in.Addressed(t.Context(), shop, handle)
		if none, ok := errors.AsType[*intake.NoSeatError](err); !ok || none.Human || len(none.Nearest) > 0 {
			t.Errorf("%s: got %#v", handle, err)
		}
	}
	if own, none := in.Seats(shop.LimitedTo("support")), in.Seats(reader); len(own) != 1 || len(none) > 0 {
		t.Errorf("a limited token may write to %d seats, and a reader to %d", len(own), len(none))
	}
}

// TestWhoMayRead tries each way to a result.
func TestWhoMayRead(t *testing.T) {
	in, w := newIntake(t)
	w.done["token:shop/m"] = projections.Completion{Handle: "support", Why: "stderr", Next: "answer", Reply: []byte(`{"asked":{"question":"private"}}`)}
	w.done["m"] = projections.Completion{Handle: "support", Detail: &events.TurnDetail{}}
	ref := intake.Ref{Handle: "support", ID: "m"}
	for way, get := range map[string]func(identity.Principal, intake.Ref) (projections.Completion, error){
		"Read": func(who identity.Principal, ref intake.Ref) (projections.Completion, error) {
			c, _, err := in.Read(t.Context(), who, ref)
			return c, err
		},
		"Await": func(who identity.Principal, ref intake.Ref) (projections.Completion, error) {
			return in.Await(t.Context(), who, ref)
		},
		"Watch": func(who identity.Principal, ref intake.Ref) (projections.Completion, error) {
			return in.Watch(t.Context(), who, ref, func(preview.Event) error { return nil })
		},
	} {
		for _, who := range []identity.Principal{{}, visitor, reader.LimitedTo("books"), identity.OfToken("dee", identity.Decide)} {
			if _, err := get(who, ref); !errors.Is(err, intake.ErrForbidden) {
				t.Errorf("%s by %+v: got %v", way, who, err)
			}
		}
		if c, err := get(shop, ref); err != nil || c.Next != "answer" || c.Why == "stderr" || strings.Contains(string(c.Reply), "private") {
			t.Errorf("%s by a send token: got %+v, %v", way, c, err)
		}
		if c, err := get(reader, intake.Ref{Handle: "support", ID: "token:shop/m"}); err != nil || c.Why != "stderr" {
			t.Errorf("%s by a reader: got %+v, %v", way, c, err)
		}
	}
	for who, want := range map[identity.Principal]bool{reader: true, visitor: false} {
		if _, known := in.Tokens(t.Context(), who, ref); known != want {
			t.Errorf("%s is told of tokens: %t", who.ID, known)
		}
	}
}
