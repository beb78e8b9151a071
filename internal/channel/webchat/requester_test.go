package webchat_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
)

func TestOnlyASignedInVisitorIsAUser(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n := r.boot()
		r.expect(n.visit("192.0.2.1").say("m", "hi"), "202")
		r.expect(n.user("sales", "192.0.2.2", "a/42").say("m", "hi"), "202")
		mail := r.stored()
		for i, want := range []events.Requester{{}, {Sender: mail[1].Sender, Channel: "web", User: "a/42", Issuer: "web:sales"}} {
			if got := mail[i].Baggage.Requester; got != want {
				t.Errorf("%s: got %+v, want %+v", mail[i].Sender, got, want)
			}
		}
	})
}
